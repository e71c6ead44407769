package ownership

import (
	"context"
	"errors"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/storage"
	"godwit/storage/backend"
)

// retrying is a store whose writes call between, and then check whether they may be repeated.
type retrying struct {
	backend.PartWriter
	between func()
}

func (s retrying) Remove(ctx context.Context, _ backend.Location) error {
	s.between()
	return storage.CheckPrecondition(ctx)
}

func (s retrying) Put(ctx context.Context, at backend.Location, _ []byte, _ backend.CompleteOptions) (backend.Info, error) {
	return backend.Info{}, s.Remove(ctx, at)
}

func (s retrying) Complete(ctx context.Context, _ backend.Upload, _ []backend.Part, _ backend.CompleteOptions) (backend.Info, error) {
	return backend.Info{}, s.Remove(ctx, backend.Location{})
}

func TestRetriesOfAStoreCheckTheGuard(t *testing.T) {
	guard := &Guard{Limit: time.Hour}
	at := backend.At("file:///k")
	backends := actorstest.Backends(nil, map[string]backend.PartWriter{"file": retrying{between: guard.fence}})
	b, err := backends.WithLease(guard.Check).Resolve(at)
	if err != nil {
		t.Fatal(err)
	}
	store := b.(backend.PartWriter)
	ctx := WithIncarnation(t.Context(), "a")
	for op, write := range map[string]func() error{
		"delete": func() error { return store.Remove(ctx, at) },
		"put": func() error {
			_, err := store.Put(ctx, at, nil, backend.CompleteOptions{})
			return err
		},
		"complete": func() error {
			_, err := store.Complete(ctx, backend.Upload{}, nil, backend.CompleteOptions{})
			return err
		},
	} {
		guard.allow(instantNow(), "a")
		if err := write(); !errors.Is(err, errFenced) {
			t.Errorf("%s: got %v", op, err)
		}
	}
}
