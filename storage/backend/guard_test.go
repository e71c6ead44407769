package backend_test

import (
	"context"
	"io"
	"testing"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// guardOf returns the guard that a resolver with a lease gives to its drivers.
func guardOf(t *testing.T, lease backend.Lease) (guard backend.Guard) {
	var r backend.Resolver
	r.Register(func(_ backend.Location, g backend.Guard) (backend.Backend, error) {
		guard = g
		return nil, nil
	}, "https")
	if _, err := r.WithLease(lease).Resolve(backend.At("https://origin.example/")); err != nil {
		t.Fatal(err)
	}
	return guard
}

// counting counts the requests that are made.
type counting struct {
	requests int
}

func (c *counting) OpenSession(context.Context, *upload.Upload) (upload.Opened, *upload.Failure) {
	c.requests++
	return upload.Opened{}, nil
}

// Send makes a request for every byte.
func (c *counting) Send(ctx context.Context, u *upload.Upload, from int64, _ upload.Progress) (*upload.Answer, *upload.Failure) {
	for at := from; at < u.Size; at++ {
		if _, err := u.Open(ctx, at, 1); err != nil {
			return nil, &upload.Failure{Err: backend.AsError(err)}
		}
		c.requests++
	}
	if e := upload.MayChange(ctx); e != nil { // before the rename
		return nil, &upload.Failure{Err: e}
	}
	return &upload.Answer{}, nil
}

func (c *counting) Discard(context.Context, *upload.Upload, string) *errcode.Error {
	c.requests++
	return nil
}

// unless returns a lease that refuses requests while away is true.
func unless(away *bool) backend.Lease {
	return func(_ context.Context, op, name string) error {
		if *away {
			return &storage.Error{Kind: storage.ErrUnavailable, Op: op, Name: name}
		}
		return nil
	}
}

func TestUploadIsNotPublishedWithoutLease(t *testing.T) {
	away := false
	u := upload.Upload{Size: 1, Open: func(context.Context, int64, int64) (io.ReadCloser, error) {
		away = true
		return nil, nil
	}}
	if _, f := guardOf(t, unless(&away)).Send(t.Context(), &u, 0, upload.Progress{}, (&counting{}).Send); f == nil {
		t.Error("the upload was published")
	}
}

// TestGuardedUploads suspends a node during an upload. The node must make no more requests, because
// another node may have resumed the upload.
func TestGuardedUploads(t *testing.T) {
	away := false
	far := &counting{}
	guarded := guardOf(t, unless(&away))
	u := upload.Upload{Size: 3, Open: func(context.Context, int64, int64) (io.ReadCloser, error) { return nil, nil }}
	send := func() *upload.Failure {
		_, f := guarded.Send(t.Context(), &u, 0, upload.Progress{}, far.Send)
		return f
	}
	open := func() *upload.Failure {
		_, f := guarded.OpenSession(t.Context(), &u, far.OpenSession)
		return f
	}
	if open() != nil || send() != nil || guarded.Discard(t.Context(), &u, "", far.Discard) != nil || far.requests != 5 {
		t.Fatalf("%d requests of a node that was not away", far.requests)
	}
	u.Open = func(_ context.Context, offset, _ int64) (io.ReadCloser, error) {
		if offset == 1 {
			away = true
		}
		return nil, nil
	}
	far.requests = 0
	if f := send(); f == nil || f.Unknown || f.Err.Code.Class() != errcode.Transient || far.requests != 2 {
		t.Errorf("%d requests, and then %+v", far.requests, f)
	}
	e := guarded.Discard(t.Context(), &u, "", far.Discard)
	if f := open(); f == nil || e == nil || send() == nil || far.requests != 2 {
		t.Errorf("%d requests, %v, %v", far.requests, f, e)
	}
}
