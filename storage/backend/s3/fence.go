package s3

import (
	"context"
	"errors"
	"strings"

	"github.com/minio/minio-go/v7"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/request"
)

// errOtherVersion is the cause for a write that has found another version than the one to replace.
var errOtherVersion = errors.New("object was replaced or deleted by another writer")

// errUnprotected is the cause for a write that neither a condition nor a lookup can keep from replacing an object.
var errUnprotected = errors.New("cannot protect an existing object: server does not support conditional writes, and the credentials " +
	"cannot check whether it exists; to allow replacing it, use --if-exists overwrite (ifExists OVERWRITE)")

// setCondition makes a write conditional on what it may replace, and returns the kind of the write.
func setCondition(put *minio.PutObjectOptions, opts backend.CompleteOptions) requestKind {
	switch {
	case !opts.Replace:
		put.SetMatchETagExcept("*")
	case opts.ReplaceETag != "":
		put.SetMatchETag(opts.ReplaceETag)
		return kindSwap
	}
	return kindCreate
}

// checkReplaceable fails with ErrExists if an object exists and must not be replaced, and with ErrMismatch if
// the name lacks the version to replace. It is called just before publishing, because some servers accept
// conditions and ignore them. Without the permission to read the object, only the server's condition protects it.
func (s *Backend) checkReplaceable(ctx context.Context, op, name string, opts backend.CompleteOptions) error {
	_, createLooks := s.noIfNoneMatch.Load(op)
	if opts.OnlyCondition || (opts.Replace && opts.ReplaceETag == "") || (!opts.Replace && createLooks) {
		return nil
	}
	there, _, err := s.head(ctx, name)
	switch {
	case errors.Is(err, backend.ErrNotPermitted):
		return nil
	case errors.Is(err, storage.ErrNotFound):
		there.ETag = request.NoObject
	case err != nil:
		return err
	case !opts.Replace:
		return &storage.Error{Op: op, Name: name, Kind: storage.ErrExists}
	}
	if opts.Replace && there.ETag != opts.ReplaceETag {
		return &storage.Error{Op: op, Name: name, Kind: storage.ErrMismatch, Err: errOtherVersion}
	}
	return nil
}

// replaceVersion calls write, which sends one request of the operation op. If the server cannot
// make that request conditional on opts.ReplaceETag, write is called again without the condition,
// provided that the object still has that version or cannot be read.
func (s *Backend) replaceVersion(ctx context.Context, op, name string, opts backend.CompleteOptions, write func(backend.CompleteOptions) (string, error)) (etag string, err error) {
	if !opts.Replace {
		err = s.create(ctx, op, name, opts, func(opts backend.CompleteOptions) (err error) {
			etag, err = write(opts)
			return err
		})
		return etag, err
	}
	unconditional := opts
	unconditional.ReplaceETag = ""
	if _, known := s.noIfMatch.Load(op); known || opts.ReplaceETag == "" || opts.ReplaceETag == request.NoObject {
		return write(unconditional)
	}
	etag, err = write(opts)
	// AWS refuses the condition to those who may not read the object.
	refused := errors.Is(err, storage.ErrUnsupported) || errors.Is(err, storage.ErrInvalid) || errors.Is(err, backend.ErrNotPermitted)
	// Some servers fail the condition for the right version too.
	failed := errors.Is(err, storage.ErrMismatch) || errors.Is(err, storage.ErrNotFound)
	if (!refused && !failed) || isLocked(err) {
		return etag, err
	}
	otherVersion := &storage.Error{Op: op, Name: name, Kind: storage.ErrMismatch, Err: errOtherVersion}
	switch there, statErr := s.stat(ctx, name); {
	case errors.Is(statErr, storage.ErrNotFound):
		return "", otherVersion
	case errors.Is(statErr, backend.ErrNotPermitted):
		if failed {
			return "", otherVersion
		}
	case statErr != nil:
		return "", statErr
	case there.ETag != opts.ReplaceETag:
		return "", otherVersion
	}
	etag, err = write(unconditional)
	if err == nil {
		s.noIfMatch.Store(op, true)
	}
	return etag, err
}

// create calls write, which sends one request of the operation op that creates an object. If the server refuses
// the condition of that request, as Backblaze B2 does, write is called without it, provided that the name is free.
func (s *Backend) create(ctx context.Context, op, name string, opts backend.CompleteOptions, write func(backend.CompleteOptions) error) error {
	if _, known := s.noIfNoneMatch.Load(op); !known || opts.OnlyCondition {
		err := s.createPastMarker(ctx, name, opts, write)
		if !errors.Is(err, storage.ErrUnsupported) || opts.OnlyCondition {
			return err
		}
	}
	if err := s.checkFree(ctx, op, name); err != nil {
		return err
	}
	opts.Replace = true
	opts.ReplaceETag = ""
	err := write(opts)
	if err == nil {
		s.noIfNoneMatch.Store(op, true)
	}
	return err
}

// checkFree fails with ErrExists if an object has the name, and with ErrUnsupported if the credentials may neither
// look it up nor list it.
func (s *Backend) checkFree(ctx context.Context, op, name string) error {
	_, _, err := s.head(ctx, name)
	taken := err == nil
	if errors.Is(err, backend.ErrNotPermitted) {
		taken, err = s.isListed(ctx, name)
	}
	switch {
	case taken:
		return &storage.Error{Op: op, Name: name, Kind: storage.ErrExists}
	case errors.Is(err, storage.ErrNotFound):
		return nil
	case errors.Is(err, storage.ErrDenied):
		return &storage.Error{Op: op, Name: name, Kind: storage.ErrUnsupported, Err: errUnprotected}
	}
	return err
}

// isListed reports whether a listing has an object.
func (s *Backend) isListed(ctx context.Context, name string) (bool, error) {
	bucket, key, _ := strings.Cut(name, "/")
	for first, err := range s.keys(ctx, keyQuery{Bucket: bucket, Prefix: key, Delimiter: "/"}) {
		return err == nil && first.Name == key, err
	}
	return false, nil
}

// createPastMarker calls write, which sends one request that creates an object. In a bucket with
// versions, versitygw takes the delete marker of a key for an object. So if the server refuses twice
// to create an object that is neither found nor listed, write is called without the condition.
func (s *Backend) createPastMarker(
	ctx context.Context, name string, opts backend.CompleteOptions, write func(backend.CompleteOptions) error,
) (err error) {
	for range 2 {
		err = write(opts)
		if opts.Replace || storage.KindOf(err) != storage.ErrExists {
			return err
		}
		if _, statErr := s.stat(ctx, name); !errors.Is(statErr, storage.ErrNotFound) {
			return err
		}
	}
	if listed, listErr := s.isListed(ctx, name); listed || listErr != nil {
		return err
	}
	opts.Replace = true
	opts.ReplaceETag = ""
	return write(opts)
}
