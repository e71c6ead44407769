package storagetest

import (
	"context"
	"io"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/place"
)

// Records wraps a record store.
func (f *Faults) Records(rs storage.RecordStore) storage.RecordStore {
	return &faultyRecords{f: f, rs: rs}
}

// Objects wraps an object store and its part writers, but not the streams of Open and ReadBack.
func (f *Faults) Objects(store backend.PartWriter) backend.PartWriter {
	return &faultyObjects{f: f, os: store}
}

type faultyRecords struct {
	f  *Faults
	rs storage.RecordStore
}

func (r *faultyRecords) Create(ctx context.Context, key string, body []byte) (storage.Version, error) {
	return do(ctx, r.f, OpCreate, key, func() (storage.Version, error) {
		return r.rs.Create(ctx, key, body)
	}, nil)
}

func (r *faultyRecords) CompareAndSwap(ctx context.Context, key string, body []byte, old storage.Version) (storage.Version, error) {
	return do(ctx, r.f, OpSwap, key, func() (storage.Version, error) {
		return r.rs.CompareAndSwap(ctx, key, body, old)
	}, nil)
}

func (r *faultyRecords) Get(ctx context.Context, key string) (storage.Record, error) {
	return do(ctx, r.f, OpGet, key, func() (storage.Record, error) { return r.rs.Get(ctx, key) }, nil)
}

func (r *faultyRecords) List(ctx context.Context, prefix, startAfter string, limit int) ([]string, error) {
	return do(ctx, r.f, OpList, prefix, func() ([]string, error) {
		return r.rs.List(ctx, prefix, startAfter, limit)
	}, nil)
}

func (r *faultyRecords) ListVersions(ctx context.Context, prefix, startAfter string, limit int) ([]storage.Listed, error) {
	return do(ctx, r.f, OpList, prefix, func() ([]storage.Listed, error) {
		return r.rs.ListVersions(ctx, prefix, startAfter, limit)
	}, nil)
}

func (r *faultyRecords) Delete(ctx context.Context, key string, old storage.Version) error {
	return act(ctx, r.f, OpDelete, key, func() error { return r.rs.Delete(ctx, key, old) })
}

type faultyObjects struct {
	f  *Faults
	os backend.PartWriter
}

func (o *faultyObjects) Limits() backend.Limits { return o.os.Limits() }

func (o *faultyObjects) Site() string { return o.os.Site() }

func (o *faultyObjects) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	return do(ctx, o.f, OpStat, at.Name(), func() (backend.Info, error) { return o.os.Stat(ctx, at) }, nil)
}

func (o *faultyObjects) Begin(ctx context.Context, at backend.Location, opts backend.BeginOptions) (backend.Upload, error) {
	return do(ctx, o.f, OpBegin, at.Name(), func() (backend.Upload, error) { return o.os.Begin(ctx, at, opts) }, nil)
}

func (o *faultyObjects) OpenPart(ctx context.Context, up backend.Upload, number int, offset, size int64) (backend.PartSink, error) {
	return o.writer(ctx, up, func() (backend.PartSink, error) { return o.os.OpenPart(ctx, up, number, offset, size) })
}

func (o *faultyObjects) ContinuePart(ctx context.Context, up backend.Upload, beginning backend.Part, size int64) (backend.PartSink, error) {
	return o.writer(ctx, up, func() (backend.PartSink, error) { return o.os.ContinuePart(ctx, up, beginning, size) })
}

// writer calls open and wraps the resulting part writer with fault injection.
func (o *faultyObjects) writer(ctx context.Context, up backend.Upload, open func() (backend.PartSink, error)) (backend.PartSink, error) {
	return do(ctx, o.f, OpOpenPart, up.Name, func() (backend.PartSink, error) {
		w, err := open()
		if err != nil {
			return nil, err
		}
		return &faultyWriter{PartSink: w, ctx: ctx, f: o.f, name: up.Name}, nil
	}, backend.PartSink.Discard)
}

func (o *faultyObjects) ListParts(ctx context.Context, up backend.Upload) ([]backend.Part, error) {
	return do(ctx, o.f, OpListParts, up.Name, func() ([]backend.Part, error) { return o.os.ListParts(ctx, up) }, nil)
}

func (o *faultyObjects) Sync(ctx context.Context, up backend.Upload) error {
	return act(ctx, o.f, OpSync, up.Name, func() error { return o.os.Sync(ctx, up) })
}

func (o *faultyObjects) ReadBack(ctx context.Context, up backend.Upload, size int64) (io.ReadCloser, error) {
	return do(ctx, o.f, OpReadBack, up.Name, func() (io.ReadCloser, error) {
		return o.os.ReadBack(ctx, up, size)
	}, func(body io.ReadCloser) { _ = body.Close() })
}

func (o *faultyObjects) Put(ctx context.Context, at backend.Location, content []byte, opts backend.CompleteOptions) (backend.Info, error) {
	return do(ctx, o.f, OpPut, at.Name(), func() (backend.Info, error) {
		return o.os.Put(ctx, at, content, opts)
	}, nil)
}

func (o *faultyObjects) Complete(ctx context.Context, up backend.Upload, parts []backend.Part, opts backend.CompleteOptions) (backend.Info, error) {
	return do(ctx, o.f, OpComplete, up.Name, func() (backend.Info, error) {
		return o.os.Complete(ctx, up, parts, opts)
	}, nil)
}

func (o *faultyObjects) Abort(ctx context.Context, up backend.Upload) error {
	return act(ctx, o.f, OpAbort, up.Name, func() error { return o.os.Abort(ctx, up) })
}

func (o *faultyObjects) Remove(ctx context.Context, at backend.Location) error {
	return act(ctx, o.f, OpRemove, at.Name(), func() error { return o.os.Remove(ctx, at) })
}

func (o *faultyObjects) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	op := OpOpen
	if req.Length == 0 {
		op = OpStat
	}
	return do(ctx, o.f, op, place.NameInStore(req.URL), func() (*backend.Response, error) {
		return o.os.Open(ctx, req)
	}, func(resp *backend.Response) { _ = resp.Body.Close() })
}

// faultyWriter wraps a part writer. It saves the context passed to OpenPart, because ReadFrom does not take one.
type faultyWriter struct {
	backend.PartSink
	ctx  context.Context
	f    *Faults
	name string
}

// ReadFrom injects a failure either before reading any data or after reading all of it.
func (w *faultyWriter) ReadFrom(r io.Reader) (int64, error) {
	before := w.Len()
	n, err := do(w.ctx, w.f, OpReadFrom, w.name, func() (int64, error) { return w.PartSink.ReadFrom(r) }, nil)
	return max(n, w.Len()-before), err
}

func (w *faultyWriter) Commit(ctx context.Context) (backend.Part, error) {
	return do(ctx, w.f, OpCommit, w.name, func() (backend.Part, error) { return w.PartSink.Commit(ctx) }, nil)
}
