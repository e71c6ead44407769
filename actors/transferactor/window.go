package transferactor

import (
	"context"
	"math"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/fetch"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer"
)

const (
	// keptBehindReader is how many already-read bytes are kept. If a client's connection breaks, it requests the bytes
	// that were in transit again.
	keptBehindReader = 8 << 20
	// minDiscardStep and maxDiscardStep limit how many bytes are discarded at a time. Each step costs a record write.
	minDiscardStep = 1 << 20
	maxDiscardStep = 64 << 20
	// readerPollInterval is how often the reader's position is checked.
	readerPollInterval = 10 * time.Millisecond
)

// followReader returns the download's sliding window, or nil if it has none; see [transfer.State.Window]. It starts a
// goroutine that hashes the bytes the client has already read and reports them as consumed, until the run stops. The
// goroutine also limits how far the download gets ahead of the client, so that all such downloads together use at most
// half of the free disk space.
func (t *transferActor) followReader(ctx actor.Context) *fetch.Window {
	size := t.state.Window()
	if size == 0 {
		return nil
	}
	run := t.run
	store := t.store()
	gen := t.state.Gen
	report := t.Reporter(ctx)
	prefix := fetch.NewHasher(t.state.Digests(), &gen)
	hashes := len(t.state.Digests()) > 0
	step := min(size/8, maxDiscardStep) &^ (minDiscardStep - 1)
	window := fetch.NewWindow(gen.Discarded, size)
	t.Go(ctx, func(context.Context) any {
		t.cfg.Readers.Windows.Add(1)
		defer t.cfg.Readers.Windows.Add(-1)
		for retry.Sleep(run.Context(), readerPollInterval) == nil {
			position := t.cfg.Readers.Position(t.ID)
			share := size
			if disk, ok := store.(backend.Discarder); ok {
				share = disk.FreeSpace(backend.Upload(gen.Upload)) / 2 / t.cfg.Readers.Windows.Load()
			}
			window.Limit(position + max(share-gen.Plan.PartSize, 0))
			end := (position - keptBehindReader) / step * step
			if share < 2*step || end < prefix.Size {
				end = (position - keptBehindReader) / minDiscardStep * minDiscardStep
			}
			if end <= window.Start() || end < prefix.Size {
				continue
			}
			if hashes && end > prefix.Size {
				if err := prefix.Extend(run.Context(), store, gen.Upload, end); err != nil {
					return &eventReported{run: run, event: storeFailed(err)}
				}
			}
			// Tell the state machine how much the client has read. The event is dropped if the client disconnects in
			// the meantime, so send it on every poll until the window advances.
			report(&eventReported{run: run, event: transfer.Consumed{Offset: end, Hashed: prefix.State()}})
		}
		return nil
	})
	t.io.window = window
	return window
}

// discardStart frees the disk space used by bytes that the client has already read, and advances the sliding window. If
// the file system cannot free the space, the window is disabled and the download continues.
func (t *transferActor) discardStart(ctx actor.Context, e transfer.Discard) {
	store, ok := t.store().(backend.Discarder)
	window := t.io.window
	t.runWork(ctx, func(c context.Context) transfer.Event {
		if !ok || store.DiscardStart(c, backend.Upload(e.Upload), e.Size) != nil {
			e.Size = math.MaxInt64
		}
		window.MoveTo(e.Size)
		return nil
	})
}
