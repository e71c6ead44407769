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

// This file handles background workers; see package background.

// errNoBackgroundWorker makes a command wait until its background worker has attached. Otherwise the command would
// start jobs using its own backends, which are closed when it exits.
var errNoBackgroundWorker = errors.New("background worker is not connected yet")

// Guests returns the number of attached commands besides the one that runs the node.
func (r *Registry) Guests() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return max(len(r.attached)-1, 0)
}

// abandonedBy removes a command that exited, and returns its jobs that no other attached command uses. It must be
// called with mu held.
//
// If only ordinary commands are involved it returns nothing, because such jobs soon stop with the node. But a
// background worker may host the node for hours, so a killed command's jobs would keep running unwanted. And a stopped
// worker's jobs would continue without its credentials, and fail.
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

// Work holds the callbacks through which [Interrupt] looks up and pauses the node's jobs.
type Work struct {
	Get           func(ctx context.Context, id string) (*record.View, error)
	Command       func(ctx context.Context, id string, ev transfer.Event, etag string) (*record.View, error)
	InterruptSync func(ctx context.Context, name string) (*syncs.State, error)
}

// interruptCalls is how many transfers are interrupted at a time.
const interruptCalls = 64

// Interrupt pauses abandoned jobs as a node shutdown would, so that they wait until a command resumes them. Errors are
// ignored, because they mean that the job is finished or must not be interrupted, or that the node is stopping.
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
