package attach

import (
	"context"
	"errors"
	"slices"

	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/syncs"
	"godwit/transfer"
	"godwit/transfer/syncid"
)

// A worker is a command that follows background work; see package background.

// errNoBackgroundWorker makes a command wait until its worker is attached. If the command started the work with
// its own backends, they would close under that work when the command exits.
var errNoBackgroundWorker = errors.New("background worker is not connected yet")

// Guests returns the number of attached commands besides the one that runs the node.
func (r *Registry) Guests() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return max(len(r.attached)-1, 0)
}

// abandonedBy forgets a command that has ended, and returns the work on which no other command works. It must
// be called with mu held.
//
// Among ordinary commands it returns nothing, because such work stops with the node soon. A worker may run the
// node for hours, so the work of a command that was killed would continue unasked. The work of a worker that
// was stopped would continue without its credentials, and fail.
func (r *Registry) abandonedBy(c *caller) (ids []string) {
	if r.Abandoned == nil || r.byDefault != nil || (!r.HostedByBackgroundWorker && c.settings.Keeper == "") {
		return nil
	}
	for id, workers := range r.workers {
		if slices.Contains(workers, c) && !slices.ContainsFunc(workers, r.isAttached) {
			delete(r.workers, id)
			ids = append(ids, id)
		}
	}
	return ids
}

// Work is the part of a node that [Interrupt] needs.
type Work struct {
	Get           func(ctx context.Context, id string) (*record.View, error)
	Command       func(ctx context.Context, id string, ev transfer.Event, etag string) (*record.View, error)
	InterruptSync func(ctx context.Context, name string) (*syncs.State, error)
}

// interruptCalls is how many transfers are interrupted at a time.
const interruptCalls = 64

// Interrupt leaves abandoned work as the end of the node would: it waits until a command resumes it. Errors are
// ignored, because they mean that the work has ended or must not be interrupted, or that the node is stopping.
func Interrupt(ctx context.Context, w Work, ids []string) {
	panics.ForEach(ctx, interruptCalls, ids, func(_ int, id string) {
		if name, isSync := record.SyncOfWorkID(id); isSync {
			_, _ = w.InterruptSync(ctx, name)
			return
		}
		if _, ofSync := syncid.SyncOf(id); ofSync {
			return
		}
		if there, err := w.Get(ctx, id); err == nil && !there.State.Phase.Terminal() {
			_, _ = w.Command(ctx, id, transfer.Pause{Unattended: true}, "")
		}
	})
}
