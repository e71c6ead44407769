package places

import (
	"context"
	"strings"

	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// locationOf returns the backend location for one of a transfer's URLs. The access rules were
// already checked when the transfer got the URL. The source and the destination may have the same
// URL on different servers; such a URL is treated as the destination.
func locationOf(spec *request.Spec, url string) backend.Location {
	at := backend.Location{URL: url, Headers: spec.Server().Headers, Network: spec.Server().Network, Site: spec.Site, Admitted: true}
	if url == spec.Source.URL() && spec.BetweenServers() {
		at.Headers, at.Network = spec.Source.Headers, spec.Source.Network
	}
	switch url {
	case spec.Destination.URL():
		at.Account = spec.Destination.Account
	case spec.Source.URL():
		at.Account = spec.Source.Account
	}
	return at
}

// Backend returns the backend for a URL of a transfer. Call Guard.Check before changing anything
// through the backend; the results of Of and UploadsOf call it themselves.
func (s Stores) Backend(spec *request.Spec, url string) (backend.Backend, error) {
	return s.forTransfer(spec).resolve(locationOf(spec, url))
}

// Of returns the store for a URL of a transfer, nil if there is none. For S3 the store uses the
// server where the transfer was created, regardless of the current settings.
func (s Stores) Of(spec *request.Spec, url string) backend.ObjectStore {
	return s.forTransfer(spec).partsAt(locationOf(spec, url))
}

// ForRemoval returns the store from which the unfinished result of a download is removed. A partial file
// is removed even from a folder that the namespace may no longer use.
func (s Stores) ForRemoval(spec *request.Spec) backend.ObjectStore {
	if s.Scoped != nil && spec.Destination.Scheme().IsLocal() {
		if store := s.At(spec.Destination.URL()); store != nil {
			return store
		}
	}
	return s.Of(spec, spec.Destination.URL())
}

// SourceStore returns the store for the source of a transfer, nil if there is none.
func (s Stores) SourceStore(spec *request.Spec) backend.ObjectStore {
	at := locationOf(spec, spec.Source.URL())
	at.Account = spec.Source.Account
	return s.forTransfer(spec).partsAt(at)
}

// At returns the store for a URL with the current settings, nil if there is none. The caller has
// applied the access rules.
func (s Stores) At(url string) backend.ObjectStore {
	return s.partsAt(backend.Location{URL: url, Admitted: true})
}

func (s Stores) partsAt(at backend.Location) backend.ObjectStore {
	if at.URL == "" {
		return nil
	}
	b, _ := s.resolve(at) // without a backend there is no store
	w, ok := b.(backend.PartWriter)
	switch {
	case !ok:
		return nil
	case s.Guard == nil:
		return w.Parts()
	}
	return s.Guard.Objects(w.Parts())
}

// Source returns a backend that reads any URL of a transfer, since mirrors may have different
// schemes than the source.
func (s Stores) Source(spec *request.Spec) backend.Backend { return s.router(spec) }

// UploadsOf returns the writer that sends an upload.
func (s Stores) UploadsOf(spec *request.Spec) backend.StreamWriter {
	if s.Guard == nil {
		return s.router(spec)
	}
	return s.Guard.Stream(s.router(spec))
}

func (s Stores) router(spec *request.Spec) router {
	return router{s.forTransfer(spec), *spec}
}

// router passes each call of a transfer to the backend of its URL.
type router struct {
	stores Stores
	spec   request.Spec
}

// resolve returns the backend for the source or a mirror.
func (r router) resolve(url string) (backend.Backend, error) {
	at := locationOf(&r.spec, url)
	if at.Account = (place.Account{}); url == r.spec.Source.URL() {
		at.Account = r.spec.Source.Account
	}
	return r.stores.resolve(at)
}

func (r router) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	b, err := r.resolve(at.URL)
	if err != nil {
		return backend.Info{}, err
	}
	return b.Stat(ctx, at)
}

func (r router) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	b, err := r.resolve(req.URL)
	if err != nil {
		return nil, err
	}
	return b.Open(ctx, req)
}

func (r router) writer(url string) (backend.StreamWriter, *upload.Failure) {
	at := locationOf(&r.spec, url)
	at.Account = r.spec.Destination.Account
	b, err := r.stores.resolve(at)
	if err != nil {
		return nil, &upload.Failure{Err: backend.AsError(err)}
	}
	w, ok := b.(backend.StreamWriter)
	if !ok {
		return nil, &upload.Failure{Err: errcode.Errorf(errcode.UploadProtocol, "this node sends no uploads to %s:// URLs", Scheme(url))}
	}
	return w, nil
}

func (r router) Probe(ctx context.Context, u *upload.Upload) (upload.Choice, *upload.Failure) {
	w, f := r.writer(u.URL)
	if f != nil {
		return upload.Choice{}, f
	}
	return w.Probe(ctx, u)
}

func (r router) OpenSession(ctx context.Context, u *upload.Upload) (upload.Opened, *upload.Failure) {
	w, f := r.writer(u.URL)
	if f != nil {
		return upload.Opened{}, f
	}
	return w.OpenSession(ctx, u)
}

func (r router) FindSession(ctx context.Context, u *upload.Upload) (upload.Found, *upload.Failure) {
	w, f := r.writer(u.URL)
	if f != nil {
		return upload.Found{}, f
	}
	return w.FindSession(ctx, u)
}

func (r router) Send(ctx context.Context, u *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	w, f := r.writer(u.URL)
	if f != nil {
		return nil, f
	}
	return w.Send(ctx, u, from, p)
}

// Discard uses the backend that created the session, because the upload's URL may have changed
// since.
func (r router) Discard(ctx context.Context, u *upload.Upload, session string) *errcode.Error {
	url := session
	if !strings.Contains(session, "://") {
		url = u.URL
	}
	w, f := r.writer(url)
	if f != nil {
		return f.Err
	}
	return w.Discard(ctx, u, session)
}

// noStoreFor returns the error for a source without a store.
func noStoreFor(source string) *errcode.Error {
	return errcode.Errorf(errcode.URLScheme, "this node has no store for %s:// sources", Scheme(source))
}
