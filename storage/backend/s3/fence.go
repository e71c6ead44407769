package s3

import (
	"context"
	"errors"
	"strings"

	"github.com/minio/minio-go/v7"

	"godwit/storage"
	"godwit/storage/backend"
)

// errOtherVersion is the cause reported when the object is not at the version that a write was meant to replace.
var errOtherVersion = errors.New("object was replaced or deleted by another writer")

// errUnprotected is the cause reported when neither a conditional write nor an existence check is available to prevent
// overwriting an object.
var errUnprotected = errors.New("cannot protect an existing object: server does not support conditional writes, and the credentials " +
	"cannot check whether it exists; to allow replacing it, use --if-exists overwrite (ifExists OVERWRITE)")

// setCondition sets the If-None-Match or If-Match precondition for a write and returns its request kind.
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

// checkReplaceable returns ErrExists if the object exists and must not be replaced, or ErrMismatch if it is not at the
// expected version. It is called just before publishing, because some servers accept preconditions but ignore them.
// Without permission to read the object, only the server-side precondition protects it.
func (s *Backend) checkReplaceable(ctx context.Context, op, name string, opts backend.CompleteOptions) error {
	_, createLooks := s.noIfNoneMatch.Load(op)
	replacesAnyVersion := opts.Replace && opts.ReplaceETag == ""
	checkedOnCreate := !opts.Replace && createLooks
	if opts.OnlyCondition || replacesAnyVersion || checkedOnCreate {
		return nil
	}
	there, _, err := s.head(ctx, name)
	switch {
	case errors.Is(err, backend.ErrNotPermitted):
		return nil
	case errors.Is(err, storage.ErrNotFound): // its ETag is "", which matches no version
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

// replaceVersion calls write, which sends a single request for the operation op. If the server does not support an
// If-Match precondition on opts.ReplaceETag for that operation, replaceVersion retries without it, provided that the
// object still has that ETag or cannot be read.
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
	if _, known := s.noIfMatch.Load(op); known || opts.ReplaceETag == "" {
		return write(unconditional)
	}
	etag, err = write(opts)
	// AWS rejects If-Match from callers without permission to read the object.
	refused := errors.Is(err, storage.ErrUnsupported) || errors.Is(err, storage.ErrInvalid) || errors.Is(err, backend.ErrNotPermitted)
	// Some servers fail the precondition even if the ETag matches.
	failed := errors.Is(err, storage.ErrMismatch) || errors.Is(err, storage.ErrNotFound)
	concernsCondition := refused || failed
	if !concernsCondition || isLocked(err) {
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

// create calls write, which sends one request for the operation op to create an object. If the server does not support
// If-None-Match (Backblaze B2, for example), create checks that the object does not exist and calls write without the
// precondition.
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

// checkFree returns ErrExists if the object exists, or ErrUnsupported if the credentials allow neither a lookup nor a
// listing.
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

// isListed reports whether the named object appears in a listing.
func (s *Backend) isListed(ctx context.Context, name string) (bool, error) {
	bucket, key, _ := strings.Cut(name, "/")
	for first, err := range s.keys(ctx, keyQuery{Bucket: bucket, Prefix: key, Delimiter: "/"}) {
		return err == nil && first.Name == key, err
	}
	return false, nil
}

// createPastMarker calls write to create an object, working around a versitygw bug: in a versioned bucket, it mistakes
// a delete marker for an existing object. If write fails twice with ErrExists although neither a lookup nor a listing
// finds the object, it is called once more without the precondition.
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
