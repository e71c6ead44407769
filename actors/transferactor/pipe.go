package transferactor

import (
	"context"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
)

// fetchStore returns the store to which the fetcher writes.
func (t *transferActor) fetchStore() backend.PartWriter {
	spec := &t.state.Spec
	if !spec.Piped() {
		return t.store()
	}
	return retryingStore{PartWriter: t.store(), retries: spec.Retries, retryFor: spec.RetryFor}
}

// retryingStore retries each part from memory, because a pipe cannot deliver it to another attempt of the transfer.
type retryingStore struct {
	backend.PartWriter
	retries  int
	retryFor time.Duration
}

func (s retryingStore) OpenPart(ctx context.Context, up backend.Upload, number int, offset, size int64) (backend.PartSink, error) {
	sink, err := s.PartWriter.OpenPart(ctx, up, number, offset, size)
	return retryingSink{PartSink: sink, store: s}, err
}

type retryingSink struct {
	backend.PartSink
	store retryingStore
}

func (s retryingSink) Commit(ctx context.Context) (backend.Part, error) {
	began := time.Now()
	failures := 0
	policy := retry.Policy{Retries: retry.Forever, Retryable: func(err error) bool {
		failures++
		return backend.IsTransient(err) && (failures <= s.store.retries || time.Since(began) < s.store.retryFor)
	}}
	return retry.Get(ctx, policy, func() (backend.Part, error) { return s.PartSink.Commit(ctx) })
}
