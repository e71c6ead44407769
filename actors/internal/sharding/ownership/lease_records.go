package ownership

import (
	"context"

	"godwit/storage"
)

// Records wraps a store so that writes wait until the node is known to hold its lease.
func (g *Guard) Records(store storage.RecordStore) storage.RecordStore {
	return guardedRecords{store, g}
}

type guardedRecords struct {
	storage.RecordStore
	guard *Guard
}

// write performs a write once the guard permits it. If the store delays the write, it checks the guard again before
// sending it.
func (s guardedRecords) write(ctx context.Context, op, key string, do func(context.Context) error) error {
	defer s.guard.Busy()()
	if err := s.guard.Check(ctx, op, key); err != nil {
		return err
	}
	return do(storage.WithPrecondition(ctx, func() error {
		_, err := s.guard.try(ctx)
		return err
	}))
}

func (s guardedRecords) Create(ctx context.Context, key string, body []byte) (v storage.Version, err error) {
	err = s.write(ctx, "create", key, func(ctx context.Context) error {
		v, err = s.RecordStore.Create(ctx, key, body)
		return err
	})
	return v, err
}

func (s guardedRecords) CompareAndSwap(ctx context.Context, key string, body []byte, old storage.Version) (v storage.Version, err error) {
	err = s.write(ctx, "update", key, func(ctx context.Context) error {
		v, err = s.RecordStore.CompareAndSwap(ctx, key, body, old)
		return err
	})
	return v, err
}

func (s guardedRecords) Delete(ctx context.Context, key string, old storage.Version) error {
	return s.write(ctx, "delete", key, func(ctx context.Context) error { return s.RecordStore.Delete(ctx, key, old) })
}
