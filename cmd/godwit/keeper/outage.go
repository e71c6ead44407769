package keeper

import (
	"context"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"godwit/cmd/godwit/session"
	"godwit/internal/retry"
	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// A laptop may be without a network for hours. A transfer that finds no route waits for one, but a sync gives up
// after its retries. So does a transfer whose local DNS cache reports a failure in place of the missing route.
// Nobody is there to repeat the command, so the keeper does.

// networkPoll is how often a keeper checks whether its machine has a network.
const networkPoll = 5 * time.Second

// outages remembers when the machine was last without a network. It is safe for concurrent use.
type outages struct{ last atomic.Pointer[time.Time] }

// watch returns when ctx ends.
func (o *outages) watch(ctx context.Context) {
	for {
		if !hasNetwork() {
			o.last.Store(new(time.Now()))
		}
		if retry.Sleep(ctx, networkPoll) != nil {
			return
		}
	}
}

func (o *outages) since(t time.Time) bool {
	last := o.last.Load()
	return (last != nil && last.After(t)) || !hasNetwork()
}

// hasNetwork reports whether any interface is connected and has an address. If it cannot tell, it returns true.
func hasNetwork() bool {
	interfaces, err := net.Interfaces()
	return err != nil || slices.ContainsFunc(interfaces, func(i net.Interface) bool {
		addresses, _ := i.Addrs() // the interface may just have been removed
		return i.Flags&net.FlagRunning != 0 && slices.ContainsFunc(addresses, func(a net.Addr) bool {
			ip, ok := a.(*net.IPNet)
			return ok && ip.IP.IsGlobalUnicast()
		})
	})
}

// followThroughOutages is like [keeper.follow], but repeats the work that has failed for want of a network. If the
// ticket has waited for credentials, it first repeats the work that was denied.
func (k *keeper) followThroughOutages(ctx context.Context, t *background.Ticket) (*result, error) {
	denied := t.Denied
	for began := time.Now(); ; denied = false {
		r, err := k.follow(ctx, t)
		if err != nil || r.paused() {
			return r, err
		}
		wasOffline := k.outages.since(began)
		transfers, syncs := r.failedWith(t, func(e *pb.Error) bool {
			code := errcode.Code(e.GetCode())
			return code == errcode.Offline || (wasOffline && code == errcode.DNSTemporary) || (denied && session.IsDenial(e))
		})
		if len(transfers)+len(syncs) == 0 {
			return r, nil
		}
		began = time.Now()
		if !denied && retry.Sleep(ctx, retryDelay) != nil { // with --retries 0, work fails at once
			return nil, context.Cause(ctx)
		}
		if !k.repeat(ctx, transfers, syncs) {
			return r, context.Cause(ctx)
		}
	}
}

// failedWith returns the work of a ticket that has failed with an error of some kind, and can be repeated.
func (r *result) failedWith(t *background.Ticket, isKind func(*pb.Error) bool) (transfers, syncs []string) {
	for _, last := range r.transfers {
		if session.TransferFailed(last, isKind) {
			transfers = append(transfers, last.GetId())
		}
	}
	for i, m := range r.syncs {
		if !t.Syncs[i].Partial && session.SyncFailed(m, isKind) {
			syncs = append(syncs, m.GetName())
		}
	}
	return transfers, syncs
}

// repeat starts work again, and reports whether it has started any. A user may have removed or paused it meanwhile.
func (k *keeper) repeat(ctx context.Context, transfers, syncs []string) (started bool) {
	for _, id := range transfers {
		_, err := k.session.Retry(ctx, id)
		started = started || err == nil
	}
	for _, name := range syncs {
		if m, err := k.session.Sync(ctx, name); err == nil && !m.GetPaused() {
			_, err = k.session.RunSync(ctx, name, false)
			started = started || err == nil
		}
	}
	return started
}
