package worker

import (
	"context"

	"godwit/cmd/godwit/internal/session"
	"godwit/internal/retry"
	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// followAndRepeat is like [worker.follow], but reruns some failed jobs. If the ticket was waiting for credentials, it
// reruns the jobs that were denied access. It also reruns jobs that failed because the machine was offline, since
// background jobs wait for the network even with --retries.
func (k *worker) followAndRepeat(ctx context.Context, t *background.Ticket) (*result, error) {
	for denied := t.Denied; ; denied = false {
		r, err := k.follow(ctx, t)
		if err != nil || r.paused() {
			return r, err
		}
		transfers, syncs := r.failedWith(t, func(e *pb.Error) bool {
			return e.GetCode() == string(errcode.Offline) || (denied && session.IsDenial(e))
		})
		if len(transfers)+len(syncs) == 0 {
			return r, nil
		}
		if !denied && retry.Sleep(ctx, retryDelay) != nil { // with --retries 0, jobs fail immediately, so avoid a busy loop
			return nil, context.Cause(ctx)
		}
		if !k.repeat(ctx, transfers, syncs) {
			return r, context.Cause(ctx)
		}
	}
}

// failedWith returns the ticket's jobs that failed with an error that satisfies isKind and that can be rerun.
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

// repeat restarts jobs and reports whether it started any. The user may have removed or paused them in the meantime.
func (k *worker) repeat(ctx context.Context, transfers, syncs []string) (started bool) {
	for _, id := range transfers {
		_, err := k.session.Repeat(ctx, id)
		started = started || err == nil
	}
	for _, name := range syncs {
		if m, err := k.session.Sync(ctx, name); err == nil && !m.GetPaused() {
			_, err = k.session.RepeatSync(ctx, name)
			started = started || err == nil
		}
	}
	return started
}
