package places

import (
	"context"

	"godwit/storage/backend"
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

// Backend returns the backend for a URL of a transfer.
func (s Stores) Backend(spec *request.Spec, url string) (backend.Backend, error) {
	return s.forTransfer(spec).resolve(locationOf(spec, url))
}

// Of returns the store for a URL of a transfer, nil if there is none. For S3 the store uses the
// server where the transfer was created, regardless of the current settings.
func (s Stores) Of(spec *request.Spec, url string) backend.PartWriter {
	return s.forTransfer(spec).partsAt(locationOf(spec, url))
}

// ForRemoval returns the store from which the unfinished result of a download is removed. A partial file
// is removed even from a folder that the namespace may no longer use.
func (s Stores) ForRemoval(spec *request.Spec) backend.PartWriter {
	if s.Scoped != nil && spec.Destination.Scheme().IsLocal() {
		if store := s.At(spec.Destination.URL()); store != nil {
			return store
		}
	}
	return s.Of(spec, spec.Destination.URL())
}

// SourceStore returns the store for the source of a transfer, nil if there is none.
func (s Stores) SourceStore(spec *request.Spec) backend.PartWriter {
	at := locationOf(spec, spec.Source.URL())
	at.Account = spec.Source.Account
	return s.forTransfer(spec).partsAt(at)
}

// At returns the store for a URL with the current settings, nil if there is none. The caller has
// applied the access rules.
func (s Stores) At(url string) backend.PartWriter {
	return s.partsAt(backend.Location{URL: url, Admitted: true})
}

func (s Stores) partsAt(at backend.Location) backend.PartWriter {
	if at.URL == "" {
		return nil
	}
	b, _ := s.resolve(at) // without a backend there is no store
	store, _ := b.(backend.PartWriter)
	return store
}

// Source returns a function that opens the source of a transfer or one of its mirrors, which may have
// other schemes. Only the source has the source's account.
func (s Stores) Source(spec *request.Spec) backend.OpenFunc {
	s = s.forTransfer(spec)
	fixed := *spec // the caller's spec may change while requests run
	return func(ctx context.Context, req backend.Request) (*backend.Response, error) {
		at := locationOf(&fixed, req.URL)
		at.Account = place.Account{}
		if req.URL == fixed.Source.URL() {
			at.Account = fixed.Source.Account
		}
		b, err := s.resolve(at)
		if err != nil {
			return nil, err
		}
		return b.Open(ctx, req)
	}
}

// UploadsOf returns the backend that sends an upload to a URL, with the account of its destination.
func (s Stores) UploadsOf(spec *request.Spec, url string) (backend.StreamWriter, *errcode.Error) {
	at := locationOf(spec, url)
	at.Account = spec.Destination.Account
	b, err := s.forTransfer(spec).resolve(at)
	if err != nil {
		return nil, backend.AsError(err)
	}
	w, ok := b.(backend.StreamWriter)
	if !ok {
		return nil, errcode.Errorf(errcode.UploadProtocol, "this node sends no uploads to %s:// URLs", Scheme(url))
	}
	return w, nil
}

// noStoreFor returns the error for a source without a store.
func noStoreFor(source string) *errcode.Error {
	return errcode.Errorf(errcode.URLScheme, "this node has no store for %s:// sources", Scheme(source))
}
