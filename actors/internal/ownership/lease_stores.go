package ownership

import (
	"context"
	"io"

	"godwit/storage"
	"godwit/storage/backend"
)

// Records returns a store whose writes wait for the guard.
func (g *Guard) Records(store storage.RecordStore) storage.RecordStore {
	return guardedRecords{store, g}
}

type guardedRecords struct {
	storage.RecordStore
	guard *Guard
}

// write runs a write when the guard permits it. A store that delays the write checks the guard
// again.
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

// permit is like Check, and returns a context in which stores and backends check the guard again
// before each attempt of a write.
func (g *Guard) permit(ctx context.Context, op, name string) (context.Context, error) {
	check := func() error { return g.Check(ctx, op, name) }
	return storage.WithPrecondition(ctx, check), check()
}

// Objects returns a store that begins, publishes and removes objects only when the guard permits
// it.
func (g *Guard) Objects(store backend.ObjectStore) backend.ObjectStore {
	guarded := guardedObjects{store, g}
	if sited, ok := store.(backend.Sited); ok {
		return guardedSites{guarded, sited}
	}
	return guarded
}

type guardedObjects struct {
	backend.ObjectStore
	guard *Guard
}

// OpenRange implements [backend.RangeOpener], even for a store that can only read to the end.
func (s guardedObjects) OpenRange(ctx context.Context, name string, offset, length int64) (io.ReadCloser, backend.ObjectInfo, error) {
	if ranges, ok := s.ObjectStore.(backend.RangeOpener); ok {
		return ranges.OpenRange(ctx, name, offset, length)
	}
	return s.Open(ctx, name, offset)
}

// guardedSites is a guarded store with several servers.
type guardedSites struct {
	guardedObjects
	sited backend.Sited
}

func (s guardedSites) Site() string { return s.sited.Site() }

func (s guardedSites) At(site string) backend.ObjectStore {
	return s.guard.Objects(s.sited.At(site))
}

func (s guardedObjects) Begin(ctx context.Context, name string, opts backend.BeginOptions) (backend.Upload, error) {
	ctx, err := s.guard.permit(ctx, "begin", name)
	if err != nil {
		return backend.Upload{}, err
	}
	return s.ObjectStore.Begin(ctx, name, opts)
}

func (s guardedObjects) Complete(ctx context.Context, up backend.Upload, parts []backend.Part, opts backend.CompleteOptions) (backend.ObjectInfo, error) {
	ctx, err := s.guard.permit(ctx, "complete", up.Name)
	if err != nil {
		return backend.ObjectInfo{}, err
	}
	return s.ObjectStore.Complete(ctx, up, parts, opts)
}

func (s guardedObjects) Put(ctx context.Context, name string, content []byte, opts backend.CompleteOptions) (backend.ObjectInfo, error) {
	ctx, err := s.guard.permit(ctx, "put", name)
	if err != nil {
		return backend.ObjectInfo{}, err
	}
	return s.ObjectStore.Put(ctx, name, content, opts)
}

func (s guardedObjects) Delete(ctx context.Context, name string) error {
	ctx, err := s.guard.permit(ctx, "delete object", name)
	if err != nil {
		return err
	}
	return s.ObjectStore.Delete(ctx, name)
}

func (s guardedObjects) Abort(ctx context.Context, up backend.Upload) error {
	ctx, err := s.guard.permit(ctx, "abort", up.Name)
	if err != nil {
		return err
	}
	return s.ObjectStore.Abort(ctx, up)
}
