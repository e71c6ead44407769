package transferactor

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// removal tracks the deletion of a transfer's partial uploads and record. The actor does not stop until all deletions
// have finished, so that nothing is left behind when a command reports its result.
type removal struct {
	pending       int          // uploads being removed, or looked up for removal
	stopRequested bool         // the actor stops when pending reaches zero
	purgers       []*actor.PID // Purge senders, notified once the record is deleted
	recordDeleted bool
}

// pipeAbortTimeout limits one attempt to remove the parts of a streamed upload.
const pipeAbortTimeout = 5 * time.Second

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
	// The parts of a killed pipe are removed by whichever command runs next. That command must not be held up for long,
	// and leaves them to a later one if it has no credentials.
	piped := t.state.Spec.Piped()
	leaveToOthers := piped && !t.state.Purging && t.cfg.Stores.LacksCredentials(&t.state.Spec)
	return func(c context.Context) *errcode.Error {
		if piped {
			var cancel context.CancelFunc
			c, cancel = context.WithTimeout(c, pipeAbortTimeout)
			defer cancel()
		}
		err := store.Abort(c, backend.Upload(e.Upload))
		if err != nil && leaveToOthers {
			return backend.StoreError(err)
		}
		forbidden := errors.Is(err, backend.ErrNotPermitted) || errors.Is(err, &errcode.Error{Code: errcode.Egress})
		if forbidden || errcode.IsUnmounted(err) {
			t.cfg.Logger.WarnContext(c, "failed to remove incomplete upload", slog.String("transfer", t.ID), slog.Any("error", err))
			return nil
		}
		if err != nil {
			return backend.StoreError(err)
		}
		return nil
	}
}

// cleanedUp is called when a goroutine started by cleanUp finishes. It carries out a pending stop request once none
// remain.
func (t *transferActor) cleanedUp() {
	t.removal.pending--
	if t.removal.stopRequested && t.removal.pending == 0 {
		t.removal.stopRequested = false
		t.Queue(stopSelf{})
	}
}

// release gives up ownership of the transfer's record, so that another node can take it over. If partial uploads are
// still being deleted, it does so once they are gone.
func (t *transferActor) release(ctx actor.Context) {
	if t.removal.pending > 0 {
		t.removal.stopRequested = true
		return
	}
	t.persist(ctx, true)
}
