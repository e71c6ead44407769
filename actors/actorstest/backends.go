package actorstest

import (
	"context"

	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// Backends returns a resolver that uses web for server URLs, unless web is nil, and the given stores, which are keyed
// by URL scheme.
func Backends(web backend.Backend, stores map[string]backend.PartWriter) *backend.Resolver {
	r := &backend.Resolver{}
	if web != nil {
		UseSource(r, web)
	}
	for scheme, store := range stores {
		UseStore(r, scheme, store)
	}
	return r
}

// serverSchemes lists the URL schemes that tests serve with fake servers.
var serverSchemes = []string{"http", "https", "sftp", "ftp", "ftps"}

// UseSource registers source as the backend for all HTTP, SFTP and FTP URLs.
func UseSource(r *backend.Resolver, source backend.Backend) {
	r.Register(backendtest.Unguarded(source), serverSchemes...)
}

// UseUploads makes w handle uploads to all HTTP, SFTP and FTP URLs.
func UseUploads(r *backend.Resolver, w backend.StreamWriter) {
	source, _ := r.Resolve(backend.At("https://origin.example/")) // nil if the test only uploads
	r.Register(func(_ backend.Location, guard backend.Guard) (backend.Backend, error) {
		return boundServer{source, w, guard}, nil
	}, serverSchemes...)
}

// UseStore registers a store for a URL scheme. If the store has an At method, it is called to select the store for each
// location's Site.
func UseStore(r *backend.Resolver, scheme string, store backend.PartWriter) {
	r.Register(func(at backend.Location, guard backend.Guard) (backend.Backend, error) {
		sites, ok := store.(interface {
			At(site string) backend.PartWriter
		})
		if ok && at.Site != "" {
			return boundStore{sites.At(at.Site), scheme, guard}, nil
		}
		return boundStore{store, scheme, guard}, nil
	}, scheme)
}

// boundServer wraps a fake server so that, like a real backend, it asks the guard for permission before it acts.
type boundServer struct {
	backend.Backend
	backend.StreamWriter
	guard backend.Guard
}

func (s boundServer) OpenSession(ctx context.Context, u *upload.Upload) (upload.Opened, *upload.Failure) {
	return s.guard.OpenSession(ctx, u, s.StreamWriter.OpenSession)
}

func (s boundServer) Send(ctx context.Context, u *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	return s.guard.Send(ctx, u, from, p, s.StreamWriter.Send)
}

func (s boundServer) Discard(ctx context.Context, u *upload.Upload, session string) *errcode.Error {
	return s.guard.Discard(ctx, u, session, s.StreamWriter.Discard)
}

// boundStore wraps a fake store so that its operations are checked by a guard, as in a real backend.
type boundStore struct {
	backend.PartWriter
	scheme string
	guard  backend.Guard
}

func (s boundStore) Begin(ctx context.Context, at backend.Location, opts backend.BeginOptions) (backend.Upload, error) {
	ctx, err := s.guard.Permit(ctx, backend.Change, at.URL())
	if err != nil {
		return backend.Upload{}, err
	}
	return s.PartWriter.Begin(ctx, at, opts)
}

func (s boundStore) Complete(ctx context.Context, up backend.Upload, parts []backend.Part, opts backend.CompleteOptions) (backend.Info, error) {
	ctx, err := s.guard.Permit(ctx, backend.Change, s.scheme+"://"+up.Name)
	if err != nil {
		return backend.Info{}, err
	}
	return s.PartWriter.Complete(ctx, up, parts, opts)
}

func (s boundStore) Put(ctx context.Context, at backend.Location, content []byte, opts backend.CompleteOptions) (backend.Info, error) {
	ctx, err := s.guard.Permit(ctx, backend.Change, at.URL())
	if err != nil {
		return backend.Info{}, err
	}
	return s.PartWriter.Put(ctx, at, content, opts)
}

func (s boundStore) Abort(ctx context.Context, up backend.Upload) error {
	ctx, err := s.guard.Permit(ctx, backend.CleanUp, s.scheme+"://"+up.Name)
	if err != nil {
		return err
	}
	return s.PartWriter.Abort(ctx, up)
}

func (s boundStore) Remove(ctx context.Context, at backend.Location) error {
	return s.guard.Change(ctx, at, s.PartWriter.Remove)
}
