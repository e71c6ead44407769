package backend

import (
	"context"
	"io"

	"godwit/storage"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
)

// storeAtRemote is atRemote for a [PartWriter].
type storeAtRemote struct {
	atRemote
	limits storage.Limits
}

// Parts implements [PartWriter].
func (b storeAtRemote) Parts() storage.ObjectStore { return remoteParts{b.atRemote, b.limits} }

// remoteParts passes the calls that a remote allows to the remote's store.
type remoteParts struct {
	remote atRemote
	limits storage.Limits
}

// store returns the store for a call about the file or object with a name.
func (p remoteParts) store(ctx context.Context, name string, write bool) (storage.ObjectStore, error) {
	url := locator.ObjectURL(name)
	if locator.SchemeOf(p.remote.at.URL).IsLocal() {
		url = locator.FileURL(name)
	}
	found, _, e := p.remote.open(ctx, url, write)
	if e == nil {
		return found.(PartWriter).Parts(), nil
	}
	kind := storage.ErrDenied
	if e.Code.Class() == errcode.Transient {
		kind = storage.ErrUnavailable
	}
	return nil, &storage.Error{Op: "use remote", Name: name, Kind: kind, Err: e}
}

// inStore calls do with the store for a name.
func inStore[T any](ctx context.Context, p remoteParts, name string, write bool, do func(storage.ObjectStore) (T, error)) (T, error) {
	store, err := p.store(ctx, name, write)
	if err != nil {
		var none T
		return none, err
	}
	return do(store)
}

func (p remoteParts) Limits() storage.Limits { return p.limits }

func (p remoteParts) Stat(ctx context.Context, name string) (storage.ObjectInfo, error) {
	return inStore(ctx, p, name, false, func(s storage.ObjectStore) (storage.ObjectInfo, error) { return s.Stat(ctx, name) })
}

func (p remoteParts) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, storage.ObjectInfo, error) {
	store, err := p.store(ctx, name, false)
	if err != nil {
		return nil, storage.ObjectInfo{}, err
	}
	return store.Open(ctx, name, offset)
}

func (p remoteParts) Begin(ctx context.Context, name string, opts storage.BeginOptions) (storage.Upload, error) {
	return inStore(ctx, p, name, true, func(s storage.ObjectStore) (storage.Upload, error) { return s.Begin(ctx, name, opts) })
}

func (p remoteParts) OpenPart(ctx context.Context, up storage.Upload, number int, offset, size int64) (storage.PartWriter, error) {
	return inStore(ctx, p, up.Name, true, func(s storage.ObjectStore) (storage.PartWriter, error) {
		return s.OpenPart(ctx, up, number, offset, size)
	})
}

func (p remoteParts) ContinuePart(ctx context.Context, up storage.Upload, beginning storage.Part, size int64) (storage.PartWriter, error) {
	return inStore(ctx, p, up.Name, true, func(s storage.ObjectStore) (storage.PartWriter, error) {
		return s.ContinuePart(ctx, up, beginning, size)
	})
}

func (p remoteParts) ListParts(ctx context.Context, up storage.Upload) ([]storage.Part, error) {
	return inStore(ctx, p, up.Name, false, func(s storage.ObjectStore) ([]storage.Part, error) { return s.ListParts(ctx, up) })
}

func (p remoteParts) ReadBack(ctx context.Context, up storage.Upload, size int64) (io.ReadCloser, error) {
	return inStore(ctx, p, up.Name, false, func(s storage.ObjectStore) (io.ReadCloser, error) { return s.ReadBack(ctx, up, size) })
}

func (p remoteParts) Complete(ctx context.Context, up storage.Upload, parts []storage.Part, opts storage.CompleteOptions) (storage.ObjectInfo, error) {
	return inStore(ctx, p, up.Name, true, func(s storage.ObjectStore) (storage.ObjectInfo, error) { return s.Complete(ctx, up, parts, opts) })
}

func (p remoteParts) Put(ctx context.Context, name string, content []byte, opts storage.CompleteOptions) (storage.ObjectInfo, error) {
	return inStore(ctx, p, name, true, func(s storage.ObjectStore) (storage.ObjectInfo, error) { return s.Put(ctx, name, content, opts) })
}

func (p remoteParts) Sync(ctx context.Context, up storage.Upload) error {
	store, err := p.store(ctx, up.Name, false)
	if err != nil {
		return err
	}
	return store.Sync(ctx, up)
}

// Abort removes the parts of a transfer even from a remote that has become read-only.
func (p remoteParts) Abort(ctx context.Context, up storage.Upload) error {
	store, err := p.store(ctx, up.Name, false)
	if err != nil {
		return err
	}
	return store.Abort(ctx, up)
}

func (p remoteParts) Delete(ctx context.Context, name string) error {
	store, err := p.store(ctx, name, true)
	if err != nil {
		return err
	}
	return store.Delete(ctx, name)
}
