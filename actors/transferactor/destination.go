package transferactor

import (
	"context"
	"errors"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/storage/filemove"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// This file determines the metadata that a download publishes, and which files it may replace.

// target returns the destination, with the options shared by all of the download's requests.
func (t *transferActor) target() filecopy.Target {
	spec := &t.state.Spec
	to := filecopy.Target{Backend: t.store(), At: backend.LocationOf(spec, spec.Destination)}
	to.ReplaceETag = spec.ReplaceETag
	to.Metadata = t.state.ResultMetadata()
	to.Header = objectHeader(spec)
	return to
}

// original returns the version of the source that the transfer copies.
func (t *transferActor) original() filecopy.Source {
	spec := &t.state.Spec
	return filecopy.Source{
		Backend: t.cfg.Stores.Source(spec),
		At:      backend.LocationOf(spec, spec.Source),
		Version: t.state.Gen.Validator.Version(t.state.Gen.Plan.Size),
	}
}

// inheritance returns a function that copies the source object's attributes to the destination of a move. The function
// reads the attributes on each call, so that they need not be stored in the transfer's record.
func (t *transferActor) inheritance() func(context.Context, *filecopy.Target) error {
	spec := &t.state.Spec
	if !spec.KeepsAttributes() {
		return inheritNothing
	}
	source, _, unreachable := t.cfg.Stores.Files(spec)
	return func(c context.Context, to *filecopy.Target) error {
		if unreachable != nil {
			return unreachable
		}
		return filecopy.Inherit(c, filecopy.Source{Backend: source.Backend, At: source.At}, to)
	}
}

func inheritNothing(context.Context, *filecopy.Target) error { return nil }

// attributeCheck returns a function that calls [filecopy.CheckAttributes] for a moved object and its copy.
func (t *transferActor) attributeCheck() func(c context.Context, src, dst filemove.File) (*errcode.Error, error) {
	applies := t.state.Spec.KeepsAttributes()
	version := t.state.CopiedVersion()
	header := objectHeader(&t.state.Spec)
	etag := t.state.Gen.Stored
	return func(c context.Context, src, dst filemove.File) (*errcode.Error, error) {
		if !applies {
			return nil, nil
		}
		to := filecopy.Target{Backend: dst.Backend, At: dst.At}
		to.Header = header
		return filecopy.CheckAttributes(c, filecopy.Source{Backend: src.Backend, At: src.At, Version: version}, to, etag)
	}
}

// writeFailed converts an error from creating or publishing the destination file into an event.
func writeFailed(to *filecopy.Target, err error) transfer.StoreFailed {
	if to.ReplaceETag != "" && storage.KindOf(err) == storage.ErrMismatch {
		return overtaken()
	}
	return storeFailed(to.Explain(err))
}

// overtaken returns the failure event for a destination that another writer modified before the transfer could replace
// it.
func overtaken() transfer.StoreFailed {
	err := errcode.Errorf(errcode.DestExists, "destination object was modified by another writer")
	return transfer.StoreFailed{Exists: true, Err: err}
}

// storeFailed returns the event for a store error.
func storeFailed(err error) transfer.StoreFailed {
	kind := storage.KindOf(err)
	failed := transfer.StoreFailed{
		UploadLost: kind == backend.ErrNoUpload,
		PartLost:   kind == backend.ErrPartLost,
		Exists:     kind == storage.ErrExists,
		Err:        backend.AsError(err),
	}
	if limit, ok := errors.AsType[*backend.PartLimitError](err); ok {
		failed.MaxParts = limit.MaxParts
	}
	return failed
}

// store returns the destination's store, or nil for an upload.
func (t *transferActor) store() backend.PartWriter {
	return t.cfg.Stores.DestinationStore(&t.state.Spec)
}
