package backend

import (
	"context"
	"io"

	"godwit/storage"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// storeAtRemote is atRemote for a [PartWriter].
type storeAtRemote struct {
	atRemote
	limits Limits
}

// Parts implements [PartWriter].
func (b storeAtRemote) Parts() ObjectStore { return remoteParts{b.atRemote, b.limits} }

// copierAtRemote is atRemote for a [Copier].
type copierAtRemote struct{ storeAtRemote }

// copier returns the backend for a copy within the remote.
func (b copierAtRemote) copier(ctx context.Context, from, to string) (Copier, error) {
	if _, err := b.named(ctx, from, false); err != nil {
		return nil, err
	}
	found, err := b.named(ctx, to, true)
	copier, _ := found.(Copier)
	return copier, err
}

// CopyFile implements [Copier].
func (b copierAtRemote) CopyFile(ctx context.Context, from CopySource, name string, opts CompleteOptions) (ObjectInfo, error) {
	copier, err := b.copier(ctx, from.Name, name)
	if err != nil {
		return ObjectInfo{}, err
	}
	return copier.CopyFile(ctx, from, name, opts)
}

// CopyPart implements [Copier].
func (b copierAtRemote) CopyPart(ctx context.Context, from CopySource, up Upload, part Part) (string, error) {
	copier, err := b.copier(ctx, from.Name, up.Name)
	if err != nil {
		return "", err
	}
	return copier.CopyPart(ctx, from, up, part)
}

// remoteParts passes the calls that a remote allows to the remote's store.
type remoteParts struct {
	remote atRemote
	limits Limits
}

// store returns the store for a call about the file or object with a name.
func (p remoteParts) store(ctx context.Context, name string, write bool) (ObjectStore, error) {
	found, err := p.remote.named(ctx, name, write)
	if err != nil {
		return nil, err
	}
	return found.(PartWriter).Parts(), nil
}

// named is like open, but takes the name of a file or object within its store. It returns store
// errors.
func (b atRemote) named(ctx context.Context, name string, write bool) (Backend, error) {
	url := place.SchemeOf(b.at.URL).Prefix() + name
	if place.SchemeOf(b.at.URL).IsLocal() {
		url = place.FileURL(name)
	}
	found, _, e := b.open(ctx, url, write)
	if e == nil {
		return found, nil
	}
	kind := storage.ErrDenied
	if e.Code.Class() == errcode.Transient {
		kind = storage.ErrUnavailable
	}
	return nil, &storage.Error{Op: "use remote", Name: name, Kind: kind, Err: e}
}

// inStore calls do with the store for a name.
func inStore[T any](ctx context.Context, p remoteParts, name string, write bool, do func(ObjectStore) (T, error)) (T, error) {
	store, err := p.store(ctx, name, write)
	if err != nil {
		var none T
		return none, err
	}
	return do(store)
}

func (p remoteParts) Limits() Limits { return p.limits }

func (p remoteParts) Stat(ctx context.Context, name string) (ObjectInfo, error) {
	return inStore(ctx, p, name, false, func(s ObjectStore) (ObjectInfo, error) { return s.Stat(ctx, name) })
}

func (p remoteParts) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, ObjectInfo, error) {
	store, err := p.store(ctx, name, false)
	if err != nil {
		return nil, ObjectInfo{}, err
	}
	return store.Open(ctx, name, offset)
}

func (p remoteParts) Begin(ctx context.Context, name string, opts BeginOptions) (Upload, error) {
	return inStore(ctx, p, name, true, func(s ObjectStore) (Upload, error) { return s.Begin(ctx, name, opts) })
}

func (p remoteParts) OpenPart(ctx context.Context, up Upload, number int, offset, size int64) (PartSink, error) {
	return inStore(ctx, p, up.Name, true, func(s ObjectStore) (PartSink, error) {
		return s.OpenPart(ctx, up, number, offset, size)
	})
}

func (p remoteParts) ContinuePart(ctx context.Context, up Upload, beginning Part, size int64) (PartSink, error) {
	return inStore(ctx, p, up.Name, true, func(s ObjectStore) (PartSink, error) {
		return s.ContinuePart(ctx, up, beginning, size)
	})
}

func (p remoteParts) ListParts(ctx context.Context, up Upload) ([]Part, error) {
	return inStore(ctx, p, up.Name, false, func(s ObjectStore) ([]Part, error) { return s.ListParts(ctx, up) })
}

func (p remoteParts) ReadBack(ctx context.Context, up Upload, size int64) (io.ReadCloser, error) {
	return inStore(ctx, p, up.Name, false, func(s ObjectStore) (io.ReadCloser, error) { return s.ReadBack(ctx, up, size) })
}

func (p remoteParts) Complete(ctx context.Context, up Upload, parts []Part, opts CompleteOptions) (ObjectInfo, error) {
	return inStore(ctx, p, up.Name, true, func(s ObjectStore) (ObjectInfo, error) { return s.Complete(ctx, up, parts, opts) })
}

func (p remoteParts) Put(ctx context.Context, name string, content []byte, opts CompleteOptions) (ObjectInfo, error) {
	return inStore(ctx, p, name, true, func(s ObjectStore) (ObjectInfo, error) { return s.Put(ctx, name, content, opts) })
}

func (p remoteParts) Sync(ctx context.Context, up Upload) error {
	store, err := p.store(ctx, up.Name, false)
	if err != nil {
		return err
	}
	return store.Sync(ctx, up)
}

// Abort removes the parts of a transfer even from a remote that has become read-only.
func (p remoteParts) Abort(ctx context.Context, up Upload) error {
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
