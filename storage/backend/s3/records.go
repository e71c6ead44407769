package s3

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/storage/state/probe"
)

// Timeouts for one record request, including reading the response.
const (
	readTimeout  = 8 * time.Second
	writeTimeout = 8 * time.Second
)

// maxPage is the maximum number of keys or parts that S3 lists in one response.
const maxPage = 1000

// Records is a [storage.RecordStore] in one bucket. It retries only requests that the server rejected because of their
// format or because they were damaged in transit.
type Records struct {
	core   *minio.Core
	bucket string
	prefix string
	// etagForm records whether ETags in If-Match headers should be quoted. It holds an [etagForm] value.
	etagForm atomic.Int32
	// detecting is a mutex that serializes detectETagForm.
	detecting chan struct{}
}

var (
	_ storage.RecordStore = (*Records)(nil)
	_ probe.ClockSkewer   = (*Records)(nil)
)

// OpenRecords returns the record store that cfg describes. It sends no request, and returns
// ErrInvalid if cfg is invalid.
func OpenRecords(cfg Config) (*Records, error) {
	cfg = cfg.withDefaults()
	if err := ValidateBucket(cfg.Bucket); err != nil {
		return nil, err
	}
	if err := validatePrefix(cfg.Prefix); err != nil {
		return nil, err
	}
	cfg.holdsState = true
	core, err := newCore(cfg)
	if err != nil {
		return nil, err
	}
	prefix := ""
	if cfg.Prefix != "" {
		prefix = cfg.Prefix + "/"
	}
	return &Records{core: core, bucket: cfg.Bucket, prefix: prefix, detecting: make(chan struct{}, 1)}, nil
}

// Create implements [storage.RecordStore].
func (s *Records) Create(ctx context.Context, key string, body []byte) (storage.Version, error) {
	return s.put(ctx, "create", key, body, kindCreate, http.Header{"If-None-Match": {"*"}})
}

// CompareAndSwap implements [storage.RecordStore].
func (s *Records) CompareAndSwap(ctx context.Context, key string, body []byte, old storage.Version) (version storage.Version, err error) {
	if !isVersion(old) {
		return "", objstore.Invalid("swap", objstore.Printable(key), "invalid version for this store")
	}
	err = s.withIfMatch(ctx, key, old, func(condition http.Header) (err error) {
		version, err = s.put(ctx, "swap", key, body, kindSwap, condition)
		return err
	})
	if err == nil {
		s.etagForm.CompareAndSwap(int32(etagUntested), int32(etagQuoted))
	}
	return version, err
}

// put conditionally writes a record.
func (s *Records) put(ctx context.Context, op, key string, body []byte, n requestKind, condition http.Header) (version storage.Version, err error) {
	if err := checkRecord(op, key, body); err != nil {
		return "", err
	}
	damaged := func(err error) bool { return isDamagedRequest(err) || errors.Is(err, storage.ErrCorrupt) }
	err = objstore.RetryIf(ctx, damaged, func() (err error) {
		version, err = s.putOnce(ctx, op, key, body, n, condition)
		return err
	})
	return version, err
}

// putOnce sends one conditional PUT. It also sends Content-MD5, because not all servers verify the signed payload hash.
func (s *Records) putOnce(ctx context.Context, op, key string, body []byte, n requestKind, condition http.Header) (storage.Version, error) {
	var opts minio.PutObjectOptions
	opts.DisableContentSha256 = true // sign the hash below instead of using streaming signatures
	opts.ContentType = "application/octet-stream"
	sum := sha256.Sum256(body)
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	ctx, t := newExchange(ctx, s.bucket)
	t.header = condition
	t.body = &objstore.Payload{Data: body}
	defer t.body.Wait()
	info, err := s.core.PutObject(ctx, s.bucket, s.prefix+key, bytes.NewReader(body), int64(len(body)),
		encodeMD5(body), hex.EncodeToString(sum[:]), opts)
	switch {
	case err != nil:
		return "", s.fail(t, op, key, n, err)
	case !isVersion(storage.Version(info.ETag)):
		// The record was written, but the response lacks the version that the next write needs. Report an unknown
		// outcome, so that the caller reads the record to find out.
		return "", &storage.Error{Op: op, Name: key, Kind: storage.ErrUnknown}
	}
	return storage.Version(info.ETag), nil
}

// Get implements [storage.RecordStore]. It returns ErrCorrupt if the body exceeds the maximum
// record size.
func (s *Records) Get(ctx context.Context, key string) (storage.Record, error) {
	const op = "get"
	if !storage.ValidKey(key) {
		return storage.Record{}, objstore.Invalid(op, objstore.Printable(key), "invalid record key")
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	ctx, t := newExchange(ctx, s.bucket)
	rc, info, _, err := s.core.GetObject(ctx, s.bucket, s.prefix+key, minio.GetObjectOptions{})
	if err != nil {
		return storage.Record{}, s.fail(t, op, key, kindRead, err)
	}
	defer rc.Close() //nolint:errcheck // nothing depends on it once the body is read
	body, err := io.ReadAll(io.LimitReader(rc, storage.MaxRecordSize+1))
	switch {
	case err != nil:
		return storage.Record{}, &storage.Error{Op: op, Name: key, Kind: storage.ErrUnavailable, Err: err}
	case len(body) > storage.MaxRecordSize:
		return storage.Record{}, &storage.Error{
			Op:   op,
			Name: key,
			Kind: storage.ErrCorrupt,
			Err:  fmt.Errorf("longer than %d bytes", storage.MaxRecordSize),
		}
	}
	return storage.Record{Key: key, Body: body, Version: storage.Version(info.ETag)}, nil
}

// List implements [storage.RecordStore].
func (s *Records) List(ctx context.Context, prefix, startAfter string, limit int) ([]string, error) {
	return storage.KeysOf(s.ListVersions(ctx, prefix, startAfter, limit))
}

// ListVersions implements [storage.RecordStore].
func (s *Records) ListVersions(ctx context.Context, prefix, startAfter string, limit int) ([]storage.Listed, error) {
	const op = "list"
	if !storage.ValidPrefix(prefix) || limit < 1 {
		return nil, objstore.Invalid(op, objstore.Printable(prefix), "invalid key prefix or limit")
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout*time.Duration(1+limit/maxPage))
	defer cancel()
	ctx, t := newExchange(ctx, s.bucket)
	opts := minio.ListObjectsOptions{Prefix: s.prefix + prefix, Recursive: true, MaxKeys: min(limit, maxPage)}
	if startAfter != "" {
		opts.StartAfter = s.prefix + startAfter
	}
	var keys []storage.Listed
	for obj := range s.core.ListObjectsIter(ctx, s.bucket, opts) {
		if obj.Err != nil {
			return nil, s.fail(t, op, prefix, kindRead, obj.Err)
		}
		keys = append(keys, storage.Listed{
			Key:     strings.TrimPrefix(obj.Key, s.prefix),
			Version: storage.Version(obj.ETag),
		})
		if len(keys) == limit {
			break
		}
	}
	if err := ctx.Err(); err != nil && len(keys) < limit {
		// The iterator stops without an error when the context is done, and a short list would be mistaken for the end
		// of the listing.
		return nil, &storage.Error{Op: op, Name: prefix, Kind: storage.ErrUnavailable, Err: err}
	}
	return keys, nil
}

// Delete implements [storage.RecordStore]. The condition is sent as If-Match, for which minio-go
// has no option, and which some servers, such as minio, ignore.
func (s *Records) Delete(ctx context.Context, key string, old storage.Version) error {
	const op = "delete"
	if !storage.ValidKey(key) || !isVersion(old) {
		return objstore.Invalid(op, objstore.Printable(key), "invalid key or version for this store")
	}
	if old == storage.Unversioned {
		return s.remove(ctx, key, nil)
	}
	return s.withIfMatch(ctx, key, old, func(condition http.Header) error { return s.remove(ctx, key, condition) })
}

// remove sends one DELETE. The condition may be nil.
func (s *Records) remove(ctx context.Context, key string, condition http.Header) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	ctx, t := newExchange(ctx, s.bucket)
	t.header = condition
	err := s.core.RemoveObject(ctx, s.bucket, s.prefix+key, minio.RemoveObjectOptions{})
	if err == nil || minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return nil
	}
	return s.fail(t, "delete", key, kindSwap, err)
}

// ClockSkew returns the store's clock minus this machine's, accurate to about half a second. Signatures are rejected
// once the skew reaches 15 minutes.
func (s *Records) ClockSkew(ctx context.Context) (time.Duration, error) {
	return clockSkew(ctx, s.core, s.bucket)
}

// fail converts errors that have a different meaning for records than for objects.
func (s *Records) fail(t *exchange, op, key string, n requestKind, err error) error {
	out := t.fail(op, key, n, err)
	e, ok := errors.AsType[*storage.Error](out)
	if !ok {
		return out
	}
	if asked, ok := errors.AsType[*backend.PauseError](e.Err); ok {
		// Unwrap the PauseError. Otherwise a backoff requested by the state store would be mistaken for one requested
		// by the server of a transfer.
		e.Err = asked.Err
	}
	switch minio.ToErrorResponse(err).Code {
	case minio.NoSuchBucket:
		// A missing bucket says nothing about the record, so report the store as unavailable rather than the record as
		// not found.
		e.Kind = storage.ErrUnavailable
	case "ExistingObjectIsDirectory":
		// Record keys never refer to folders, but versitygw returns this code when a create races with a delete of the
		// same key.
		e.Kind = storage.ErrConflict
	}
	return out
}

func checkRecord(op, key string, body []byte) error {
	if !storage.ValidKey(key) {
		return objstore.Invalid(op, objstore.Printable(key), "invalid record key")
	}
	if len(body) > storage.MaxRecordSize {
		return objstore.Invalid(op, key, "record is too long")
	}
	return nil
}

// isVersion reports whether v is usable as an ETag. It rejects "*", which would match anything.
func isVersion(v storage.Version) bool {
	invalid := func(r rune) bool { return r <= ' ' || r > '~' || r == '"' }
	return v != "" && v != "*" && len(v) <= 256 && !strings.ContainsFunc(string(v), invalid)
}
