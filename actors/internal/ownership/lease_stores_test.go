package ownership

import (
	"context"
	"errors"
	"testing"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
)

// retrying is a store whose writes call between, and then check whether they may be repeated.
type retrying struct {
	backend.ObjectStore
	between func()
}

func (s retrying) Delete(ctx context.Context, _ string) error {
	s.between()
	return storage.CheckPrecondition(ctx)
}

func (s retrying) Put(ctx context.Context, name string, _ []byte, _ backend.CompleteOptions) (backend.ObjectInfo, error) {
	return backend.ObjectInfo{}, s.Delete(ctx, name)
}

func (s retrying) Complete(ctx context.Context, up backend.Upload, _ []backend.Part, _ backend.CompleteOptions) (backend.ObjectInfo, error) {
	return backend.ObjectInfo{}, s.Delete(ctx, up.Name)
}

func TestRetriesOfAStoreCheckTheGuard(t *testing.T) {
	guard := &Guard{Limit: time.Hour}
	store := guard.Objects(retrying{between: guard.fence})
	ctx := withIncarnation(t.Context(), "a")
	for op, write := range map[string]func() error{
		"delete": func() error { return store.Delete(ctx, "k") },
		"put": func() error {
			_, err := store.Put(ctx, "k", nil, backend.CompleteOptions{})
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
