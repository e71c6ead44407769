package filecopy

import (
	"context"
	"errors"
	"net/textproto"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// This file carries an object's attributes over to its copy during a move, and detects any that are lost.

// Distance reports how far a copy's target is from its source object: in the same bucket, on the same server, in the
// same kind of store, in another kind of store, or not in an object store at all.
func Distance(from, to backend.Location) content.Distance {
	switch {
	case !to.Scheme().HasBuckets():
		return content.ToFile
	case from.Scheme() != to.Scheme():
		return content.ToOtherKind
	case !from.AtSite(from.Site).Account.SameServer(to.AtSite(to.Site).Account):
		return content.WithinKind
	case from.Host() != to.Host():
		return content.WithinServer
	}
	return content.WithinBucket
}

// describe returns an object's attributes. It returns nil if the location is not in an object store, or if the object
// is missing or unreadable; such errors are reported later, when the content is read.
func describe(ctx context.Context, b backend.Opener, at backend.Location) (*content.Object, error) {
	store, ok := b.(backend.ObjectDescriber)
	if !ok {
		return nil, nil
	}
	o, err := store.Describe(ctx, at)
	switch {
	case errcode.IsMissing(err), errors.Is(err, backend.ErrNotPermitted):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return &o, nil
}

// Inherit sets up a target to receive the source object's metadata and attributes, if both are in the same kind of
// store. Otherwise it does nothing. It fails with source.not_removed if the copy would lose any of them, unless
// to.NoMetadata is set.
func Inherit(ctx context.Context, from Source, to *Target) error {
	distance := Distance(from.At, to.At)
	if distance > content.WithinKind {
		return nil
	}
	original, err := describe(ctx, from.Backend, from.At)
	if original == nil {
		return err
	}
	if lost := original.Unwritable(); len(lost) > 0 && !to.NoMetadata {
		return errcode.Errorf(errcode.NotRemoved, "object not moved: it would lose %s; move it with the store's own "+
			"tools, or pass --no-metadata to keep only the content", strings.Join(lost, " and "))
	}
	to.Metadata = original.Metadata
	to.Inherited = original.Inherited(distance)
	to.HasAll = original.KeepsAll(distance)
	to.original = original
	return nil
}

// Explain adds a hint to a write error that an inherited attribute may have caused. err may be nil.
func (to *Target) Explain(err error) error {
	e, ok := err.(*errcode.Error) //nolint:errorlint // the result replaces it
	inherits := len(to.Inherited.Tags) > 0 || to.Inherited.Key != ""
	if !ok || !inherits {
		return err
	}
	if e.Code != errcode.StoreDenied && e.Code != errcode.StoreInvalid {
		return err
	}
	explained := *e
	explained.Message += "; a move preserves tags (and the encryption key within a bucket) unless " +
		"you override them with --s3-header or pass --no-metadata"
	return &explained
}

// CheckAttributes verifies that a copy preserves its source's attributes before the source is removed. etag is the
// copy's ETag, or "". It fails with source.not_removed if a copy in the same kind of store is missing any. The warning,
// which may be nil, lists attributes that the destination does not support.
//
// It ignores a source or copy whose version changed, because the removal reports that.
func CheckAttributes(ctx context.Context, from Source, to Target, etag string) (warning *errcode.Error, err error) {
	original, err := describe(ctx, from.Backend, from.At)
	if original == nil || original.ETag != from.Version.ETag {
		return nil, err
	}
	user := textproto.MIMEHeader(to.Header)
	distance := Distance(from.At, to.At)
	var copied *content.Object
	if distance <= content.WithinKind {
		if copied, err = describe(ctx, to.Backend, to.At); err != nil {
			return nil, err
		}
	}
	if copied == nil {
		copied = &content.Object{}
	} else if etag != "" && copied.ETag != etag {
		return nil, nil
	} else if lost := original.MissingIn(copied, user); len(lost) > 0 {
		return nil, errcode.Errorf(errcode.NotRemoved, "source not removed: the existing copy is missing %s; "+
			"remove that copy and run the command again, or pass --no-metadata to keep only the content", strings.Join(lost, " and "))
	}
	if lost := original.LeftBehind(distance, copied, user); len(lost) > 0 {
		return errcode.Errorf(errcode.AttributesLost, "object was moved without %s", strings.Join(lost, " and ")), nil
	}
	return nil, nil
}
