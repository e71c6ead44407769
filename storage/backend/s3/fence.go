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
var errOtherVersion = errors.New("the object was replaced or deleted by another writer")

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

// replaceVersion calls write, which sends one request of the operation op. If the server cannot
// make that request conditional on opts.ReplaceETag, write is called again without the condition,
// provided that the object still has that version or cannot be read.
func (s *Backend) replaceVersion(ctx context.Context, op, name string, opts backend.CompleteOptions, write func(backend.CompleteOptions) (string, error)) (etag string, err error) {
	if !opts.Replace {
		err = s.createPastMarker(ctx, name, opts, func(opts backend.CompleteOptions) (err error) {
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
	if !refused && !failed {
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
	bucket, key, _ := strings.Cut(name, "/")
	for first, listErr := range s.keys(ctx, keyQuery{Bucket: bucket, Prefix: key, Delimiter: "/"}) {
		if listErr != nil || first.Name == key {
			return err
		}
		break
	}
	opts.Replace = true
	opts.ReplaceETag = ""
	return write(opts)
}
