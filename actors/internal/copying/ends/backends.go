package ends

import (
	"context"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Destination returns the backend for a transfer's destination.
func (s Stores) Destination(spec *request.Spec) (backend.Backend, error) {
	return s.forTransfer(spec).resolve(backend.LocationOf(spec, spec.Destination))
}

// Files returns the source and the destination of a move.
func (s Stores) Files(spec *request.Spec) (src, dst filemove.File, err error) {
	s = s.forTransfer(spec)
	src.At = backend.LocationOf(spec, spec.Source)
	dst.At = backend.LocationOf(spec, spec.Destination)
	if name := spec.Outgoing.Name; name != "" && dst.At.IsFolder() {
		dst.At.Place = dst.At.Below(name)
	}
	src.Backend, err = s.resolve(src.At)
	if err == nil {
		dst.Backend, err = s.resolve(dst.At)
	}
	return src, dst, err
}

// FindCopy compares a transfer's destination with its source; see [filemove.FindCopy].
func (s Stores) FindCopy(ctx context.Context, spec *request.Spec) (*filemove.Proof, error) {
	src, dst, err := s.Files(spec)
	if err != nil {
		return nil, err
	}
	src.Stays = true
	return filemove.FindCopy(ctx, src, dst, spec.Checksums()...)
}

// DestinationStore returns the store for a transfer's destination, or nil if there is none. The store uses the server
// that was configured when the transfer was created, regardless of the current settings.
func (s Stores) DestinationStore(spec *request.Spec) backend.PartWriter {
	return s.storeOf(spec, spec.Destination)
}

// SourceStore returns the store for a transfer's source, or nil if there is none.
func (s Stores) SourceStore(spec *request.Spec) backend.PartWriter {
	return s.storeOf(spec, spec.Source)
}

// Of returns the store for any URL that a transfer uses, such as that of its request body or spool file, or nil if
// there is none. The transfer's accounts are used only for its source, its destination and the previous version of the
// destination file. Other URLs are accessed without an account.
func (s Stores) Of(spec *request.Spec, url string) backend.PartWriter {
	switch url {
	case spec.Destination.URL():
		return s.DestinationStore(spec)
	case spec.Source.URL():
		return s.SourceStore(spec)
	case spec.Previous.URL():
		return s.storeOf(spec, spec.Destination.MovedTo(spec.Previous))
	}
	return s.storeOf(spec, place.EndAt(url))
}

func (s Stores) storeOf(spec *request.Spec, end place.End) backend.PartWriter {
	return s.forTransfer(spec).partsAt(backend.LocationOf(spec, end))
}

// ForRemoval returns the store to use for cleaning up a download's partial result. For a local destination it bypasses
// the namespace's access rules, so that the partial file can be removed even if the namespace has since lost access to
// its folder.
func (s Stores) ForRemoval(spec *request.Spec) backend.PartWriter {
	if s.Scoped != nil && spec.Destination.Scheme().IsLocal() {
		if store := s.partsAt(backend.LocationOf(spec, place.EndAt(spec.Destination.URL()))); store != nil {
			return store
		}
	}
	return s.DestinationStore(spec)
}

// At returns the store for a URL using the current settings, or nil if there is none. The caller must already have
// applied the access rules.
func (s Stores) At(url string) backend.PartWriter {
	return s.partsAt(backend.Location{End: place.EndAt(url), Admitted: true})
}

func (s Stores) partsAt(at backend.Location) backend.PartWriter {
	if at.URL() == "" {
		return nil
	}
	b, _ := s.resolve(at) // on error, return a nil store
	store, _ := b.(backend.PartWriter)
	return store
}

// Source returns a function that opens a transfer's source or one of its mirrors, which may use different URL schemes.
// The source's account is never used for a mirror.
func (s Stores) Source(spec *request.Spec) backend.OpenFunc {
	s = s.forTransfer(spec)
	source := backend.LocationOf(spec, spec.Source) // a copy: the caller's spec may change while requests run
	return func(ctx context.Context, req backend.Request) (*backend.Response, error) {
		at := source
		if req.URL != source.URL() {
			at.Place = place.Of(req.URL)
			at.Account = place.Account{}
		}
		b, err := s.resolve(at)
		if err != nil {
			return nil, err
		}
		return b.Open(ctx, req)
	}
}

// UploadsOf returns the backend for uploading to url, using the account of the transfer's destination.
func (s Stores) UploadsOf(spec *request.Spec, url string) (backend.StreamWriter, *errcode.Error) {
	at := backend.LocationOf(spec, spec.Destination)
	at.Place = place.Of(url)
	b, err := s.forTransfer(spec).resolve(at)
	if err != nil {
		return nil, backend.AsError(err)
	}
	w, ok := b.(backend.StreamWriter)
	if !ok {
		return nil, errcode.Errorf(errcode.UploadProtocol, "this node does not support uploads to %s:// URLs", place.SchemeOf(url).Name)
	}
	return w, nil
}
