package s3

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"godwit/internal/hostgate"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
)

// noChecksumPrefix is prepended to the Upload.ID of uploads that were started without a checksum algorithm. Their parts
// must be sent without checksums too.
const noChecksumPrefix = "plain:"

// Tolerances for comparing server times with local times. dateSlack allows for the one-second resolution of S3 dates.
// unknownSlack is used when there is no Date header, in which case the clocks may differ by as much as signatures
// allow.
const (
	dateSlack    = 2 * time.Second
	unknownSlack = 15 * time.Minute
)

// maxUploadPages is the maximum number of pages to read when listing a key's uploads.
const maxUploadPages = 20

// uploadID returns the server's ID for an upload and reports whether its parts have checksums.
func uploadID(up backend.Upload) (id string, checked bool) {
	id, plain := strings.CutPrefix(up.ID, noChecksumPrefix)
	return id, !plain
}

// Begin implements [backend.PartWriter]. It returns ErrNotFound if the bucket does not exist.
func (s *Backend) Begin(ctx context.Context, at backend.Location, opts backend.BeginOptions) (_ backend.Upload, err error) {
	const op = "begin"
	defer backend.Convert(&err)
	ctx, s, err = s.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return backend.Upload{}, err
	}
	name := at.Name()
	bucket, key, err := s.split(op, name)
	switch {
	case err != nil:
		return backend.Upload{}, err
	case !objstore.IsToken(opts.Token):
		return backend.Upload{}, objstore.Invalid(op, name, "token must contain only [A-Za-z0-9._-]")
	}
	if opts.Retry {
		if err := s.abortLeftovers(ctx, name, bucket, key, opts.Since); err != nil {
			return backend.Upload{}, err
		}
	}
	if !opts.Replace {
		if err := s.checkConditions(ctx, name, bucket, key); err != nil {
			return backend.Upload{}, err
		}
	}
	var id string
	checked := !s.noChecksums.Load() && !opts.NoCRC64
	err = s.sendInherited(opts.Header, opts.Inherited, func(header http.Header) (err error) {
		opts.Header = header
		id, err = s.initiate(ctx, name, bucket, key, opts, checked)
		if checked && refusesChecksum(err) {
			id, err = s.initiate(ctx, name, bucket, key, opts, false)
			if err == nil {
				s.noChecksums.Store(true)
				checked = false
			}
		}
		return err
	})
	if err != nil {
		return backend.Upload{}, err
	}
	if !checked {
		id = noChecksumPrefix + id
	}
	return backend.Upload{Name: name, ID: id}, nil
}

// CheckConditions implements [backend.ConditionChecker].
func (s *Backend) CheckConditions(ctx context.Context, at backend.Location) (err error) {
	defer backend.Convert(&err)
	ctx, s, err = s.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return err
	}
	bucket, key, err := s.split("begin", at.Name())
	if err != nil {
		return err
	}
	return s.checkConditions(ctx, at.Name(), bucket, key)
}

// checkConditions fails early, before any content is sent, if [Backend.create] could not publish the object safely. It
// probes for conditional write support by trying to complete a nonexistent upload.
func (s *Backend) checkConditions(ctx context.Context, name, bucket, key string) error {
	if s.conditional.Load() {
		return nil
	}
	var put minio.PutObjectOptions
	put.SetMatchETagExcept("*")
	ctx, cancel := hostgate.WithTimeout(ctx, objectTimeout)
	defer cancel()
	ctx, t := newExchange(ctx, bucket)
	parts := []minio.CompletePart{{PartNumber: 1, ETag: "none"}}
	if _, err := s.core.CompleteMultipartUpload(ctx, bucket, key, "none", parts, put); err != nil {
		switch err := t.fail("begin", name, kindRead, err); storage.KindOf(err) {
		case storage.ErrUnsupported:
			if err := s.checkFree(ctx, "begin", name); errors.Is(err, storage.ErrUnsupported) {
				return err
			}
			return nil
		case storage.ErrUnavailable:
			return nil // the next request will report it
		}
	}
	s.conditional.Store(true)
	return nil
}

// withHeaderHint adds the names of the user's headers to an error that they may have caused.
func withHeaderHint(err error, header http.Header) error {
	if e, ok := errors.AsType[*storage.Error](err); ok && len(header) > 0 && refusesChecksum(err) {
		e.Err = fmt.Errorf("server may not support one of the object headers (%s): %w",
			strings.Join(slices.Sorted(maps.Keys(header)), ", "), e.Err)
	}
	return err
}

// refusesChecksum reports whether err may indicate that the server does not support the checksum headers. Callers
// confirm this by repeating the request without them.
func refusesChecksum(err error) bool {
	return errors.Is(err, storage.ErrInvalid) || errors.Is(err, storage.ErrUnsupported)
}

// initiate creates one multipart upload. It does not retry, because a retry after a lost response
// would leave an unknown upload behind.
func (s *Backend) initiate(ctx context.Context, name, bucket, key string, opts backend.BeginOptions, checked bool) (string, error) {
	return withMetadata(key, opts.Metadata, opts.Token, func(put minio.PutObjectOptions) (string, error) {
		return s.createUpload(ctx, name, bucket, key, put, opts.Header, checked)
	})
}

func (s *Backend) createUpload(ctx context.Context, name, bucket, key string, put minio.PutObjectOptions, header http.Header, checked bool) (string, error) {
	const op = "begin"
	if checked {
		put.UserMetadata[headerAlgorithm] = algorithmCRC
		put.UserMetadata[headerType] = typeFullObject
	}
	ctx, cancel := hostgate.WithTimeout(ctx, objectTimeout)
	defer cancel()
	ctx, t := newExchange(ctx, bucket)
	t.header = header
	id, err := s.core.NewMultipartUpload(ctx, bucket, key, put)
	switch {
	case err != nil:
		return "", t.fail(op, name, kindWrite, err)
	case id == "":
		return "", &storage.Error{
			Op:   op,
			Name: name,
			Kind: storage.ErrUnknown,
			Err:  errors.New("response has no upload ID"),
		}
	}
	return id, nil
}

// abortLeftovers aborts the uploads that an earlier Begin may have left behind. Those are the
// uploads for exactly this key that are not older than since and have no parts.
//
// S3 returns no metadata for uploads, so another client's simultaneous upload to the same key may
// be aborted too; that client has to start again. Without the permission to list uploads nothing is
// aborted, and the cleanup is left to the bucket's lifecycle rule.
func (s *Backend) abortLeftovers(ctx context.Context, name, bucket, key string, since time.Time) error {
	found, err := s.recentUploads(ctx, name, bucket, key, since)
	if errors.Is(err, storage.ErrDenied) || errors.Is(err, storage.ErrUnsupported) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, id := range found {
		empty, err := s.isEmpty(ctx, name, bucket, key, id)
		if err != nil && !errors.Is(err, backend.ErrNoUpload) {
			return err
		}
		if !empty {
			continue
		}
		if err := s.Abort(ctx, backend.Upload{Name: name, ID: id}); err != nil {
			return err
		}
	}
	return nil
}

// recentUploads lists a key's multipart uploads that were started no earlier than since, adjusted to the server's
// clock. It uses the full key as the prefix, because MinIO returns nothing for a shorter one.
func (s *Backend) recentUploads(ctx context.Context, name, bucket, key string, since time.Time) ([]string, error) {
	var ids []string
	keyMarker := ""
	idMarker := ""
	for range maxUploadPages {
		var page minio.ListMultipartUploadsResult
		var after time.Time
		err := s.retryRead(ctx, "list uploads", name, func(ctx context.Context, t *exchange) (err error) {
			page, err = s.core.ListMultipartUploads(ctx, bucket, key, keyMarker, idMarker, "", maxPage)
			after = serverTime(since, t)
			return err
		})
		if err != nil {
			return nil, err
		}
		for _, u := range page.Uploads {
			if u.Key == key && !u.Initiated.Before(after) {
				ids = append(ids, u.UploadID)
			}
		}
		if !page.IsTruncated || page.NextKeyMarker > key {
			break
		}
		keyMarker = page.NextKeyMarker
		idMarker = page.NextUploadIDMarker
	}
	return ids, nil
}

// serverTime converts since to the server's clock, minus some slack.
func serverTime(since time.Time, t *exchange) time.Time {
	if skew, known := t.clockSkew(); known {
		return since.Add(skew - dateSlack)
	}
	return since.Add(-unknownSlack)
}

func (s *Backend) isEmpty(ctx context.Context, name, bucket, key, id string) (bool, error) {
	empty := false
	err := s.retryRead(ctx, "list parts", name, func(ctx context.Context, _ *exchange) error {
		page, err := s.core.ListObjectParts(ctx, bucket, key, id, 0, 1)
		empty = len(page.ObjectParts) == 0
		return err
	})
	return empty && err == nil, err
}

// retryRead sends a read-only request, with retries.
func (s *Backend) retryRead(ctx context.Context, op, name string, send func(context.Context, *exchange) error) error {
	return objstore.Retry(ctx, func() error { return readWithin(ctx, objectTimeout, op, name, send) })
}

// readWithin sends a read-only request once, with a timeout.
func readWithin(
	ctx context.Context, timeout time.Duration, op, name string, send func(context.Context, *exchange) error,
) error {
	ctx, cancel := hostgate.WithTimeout(ctx, timeout)
	defer cancel()
	ctx, t := newExchange(ctx, name)
	if err := send(ctx, t); err != nil {
		return t.fail(op, name, kindRead, err)
	}
	return nil
}

// Abort implements [backend.PartWriter].
func (s *Backend) Abort(ctx context.Context, up backend.Upload) (err error) {
	const op = "abort"
	defer backend.Convert(&err)
	ctx, s, err = s.permit(ctx, backend.CleanUp, s.prefix+up.Name)
	if err != nil {
		return err
	}
	bucket, key, err := s.split(op, up.Name)
	if err != nil {
		return err
	}
	id, _ := uploadID(up)
	s.layouts.forget(up.ID)
	return objstore.Retry(ctx, func() error {
		ctx, cancel := hostgate.WithTimeout(ctx, objectTimeout)
		defer cancel()
		ctx, t := newExchange(ctx, bucket)
		err := s.core.AbortMultipartUpload(ctx, bucket, key, id)
		if err == nil {
			return nil
		}
		err = t.fail(op, up.Name, kindWrite, err)
		if errors.Is(err, backend.ErrNoUpload) || errors.Is(err, storage.ErrNotFound) {
			return nil
		}
		return err
	})
}
