package transferactor

import (
	"context"
	"errors"
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// removal tracks the removal of partial uploads and of the record. The actor outlives all pending removals,
// because a command that reports a result must leave nothing behind.
type removal struct {
	pending       int          // uploads being removed, or looked up for removal
	stopRequested bool         // the actor stops when pending reaches zero
	purgers       []*actor.PID // Purge senders, notified once the record is deleted
	recordDeleted bool
}

// remove aborts an unfinished object, or deletes an upload on the server.
func (t *transferActor) remove(ctx actor.Context, e transfer.Remove) {
	abort := t.abort(e)
	t.cleanUp(ctx, func(c context.Context) transfer.Event {
		if err := abort(c); err != nil {
			return transfer.RemoveFailed{Upload: e.Upload, Err: err}
		}
		return transfer.Removed(e)
	})
}

// cleanUp runs work in a goroutine that is not canceled when the run is halted.
func (t *transferActor) cleanUp(ctx actor.Context, work func(context.Context) transfer.Event) {
	t.removal.pending++
	t.Go(ctx, func(c context.Context) any {
		ev := work(c)
		if c.Err() != nil {
			return nil
		}
		return &eventReported{event: ev, cleanup: true}
	})
}

func (t *transferActor) abort(e transfer.Remove) func(context.Context) *errcode.Error {
	if t.uploads() {
		return t.discard(e)
	}
	store := t.cfg.Stores.ForRemoval(&t.state.Spec)
	return func(c context.Context) *errcode.Error {
		err := store.Abort(c, backend.Upload(e.Upload))
		if errors.Is(err, backend.ErrNotPermitted) || errors.Is(err, &errcode.Error{Code: errcode.Egress}) || errcode.IsUnmounted(err) {
			t.cfg.Logger.WarnContext(c, "failed to remove incomplete upload", slog.String("transfer", t.ID), slog.Any("error", err))
			return nil
		}
		if err != nil {
			return backend.StoreError(err)
		}
		return nil
	}
}

// cleanedUp is called when a cleanUp finishes. After the last one, the actor may stop.
func (t *transferActor) cleanedUp() {
	t.removal.pending--
	if t.removal.stopRequested && t.removal.pending == 0 {
		t.removal.stopRequested = false
		t.Queue(stopSelf{})
	}
}

// release releases the record once all removals are done.
func (t *transferActor) release(ctx actor.Context) {
	if t.removal.pending > 0 {
		t.removal.stopRequested = true
		return
	}
	t.persist(ctx, true)
}
