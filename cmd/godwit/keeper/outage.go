package keeper

import (
	"context"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"godwit/internal/retry"
	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// A laptop may be without a network for hours. A transfer that finds no route waits by itself, but a sync gives up
// after its retries. So does a transfer whose local DNS cache reports a failure in place of the missing route.
// Nobody is there to repeat the command, so the keeper does.

// networkPoll is how often a keeper checks whether its machine has a network.
const networkPoll = 5 * time.Second

// outages remembers when the machine was last without a network. It is safe for concurrent use.
type outages struct{ last atomic.Pointer[time.Time] }

// watch returns when ctx ends.
func (o *outages) watch(ctx context.Context) {
	for {
		if now := time.Now(); !hasNetwork() {
			o.last.Store(&now)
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

// followThroughOutages is like [keeper.follow], but repeats the work that has failed for want of a network.
func (k *keeper) followThroughOutages(ctx context.Context, t *background.Ticket) (*result, error) {
	for began := time.Now(); ; {
		r, err := k.follow(ctx, t)
		if err != nil || r.paused() {
			return r, err
		}
		transfers, syncs := cutOff(t, r, k.outages.since(began))
		if len(transfers)+len(syncs) == 0 {
			return r, nil
		}
		began = time.Now()
		if err := retry.Sleep(ctx, retryDelay); err != nil { // with --retries 0, work fails at once
			return nil, err
		}
		if !k.repeat(ctx, transfers, syncs) {
			return r, context.Cause(ctx)
		}
	}
}

// cutOff returns the transfers and the syncs that have failed for want of a network.
func cutOff(t *background.Ticket, r *result, wasOffline bool) (transfers, syncs []string) {
	isOutage := func(e *pb.Error) bool {
		return e.GetCode() == string(errcode.Offline) || (wasOffline && e.GetCode() == string(errcode.DNSTemporary))
	}
	for _, last := range r.transfers {
		if last.GetStatus() == pb.Transfer_FAILED && isOutage(last.GetError()) {
			transfers = append(transfers, last.GetId())
		}
	}
	for i, m := range r.syncs {
		lostFiles := slices.ContainsFunc(m.GetFailures(), func(f *pb.SyncFailure) bool { return isOutage(f.GetError()) })
		failed := m.GetStatus() == pb.Sync_FAILED || m.GetStatus() == pb.Sync_INCOMPLETE
		if failed && !t.Syncs[i].Partial && (isOutage(m.GetError()) || lostFiles) {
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
