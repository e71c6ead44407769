package fetch

import (
	"context"

	"godwit/internal/panics"
	"godwit/storage/backend"
)

// needsOrder reports whether the parts must be fetched from first to last.
func (f *fetcher) needsOrder() bool { return f.Hash || f.appends != nil }

// appendQueue pipelines commits to a store that accepts parts only in order, so that the next part can download while
// the previous one is stored. It is owned by the fetcher's single worker.
type appendQueue struct {
	// last receives the result of the most recent commit, once the fetcher's loop has seen that result.
	last chan error
}

func newAppendQueue() *appendQueue {
	q := &appendQueue{last: make(chan error)}
	close(q.last)
	return q
}

// commitInOrder stores a part in the background once the previous part is stored.
func (w *worker) commitInOrder(pw backend.PartSink, done committed, size int64) {
	queued := queuedSink{PartSink: pw, previous: w.appends.last}
	result := make(chan error, 1)
	w.appends.last = result
	panics.Go(w.run.ctx, func() {
		stored := w.store(queued, done, size)
		w.messages <- stored
		result <- stored.err
	})
}

// queuedSink is a PartSink whose commit waits for the previous part's commit and fails if that one failed.
type queuedSink struct {
	backend.PartSink
	previous <-chan error
}

func (s queuedSink) Commit(ctx context.Context) (backend.Part, error) {
	if err := <-s.previous; err != nil {
		return backend.Part{}, err
	}
	return s.PartSink.Commit(ctx)
}
