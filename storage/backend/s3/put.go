package s3

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"net/http"
	"time"

	"github.com/minio/crc64nvme"
	"github.com/minio/minio-go/v7"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
)

// Put implements [backend.PartWriter]. It needs one request instead of the four of a multipart
// upload.
func (s *Backend) Put(ctx context.Context, at backend.Location, content []byte, opts backend.CompleteOptions) (_ backend.Info, err error) {
	const op = "put"
	defer backend.Convert(&err)
	ctx, s, err = s.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return backend.Info{}, err
	}
	name := at.Name()
	bucket, key, err := s.split(op, name)
	switch {
	case err != nil:
		return backend.Info{}, err
	case !objstore.IsToken(opts.Token):
		return backend.Info{}, objstore.Invalid(op, name, "token must contain only [A-Za-z0-9._-]")
	case content == nil:
		return s.confirm(ctx, name, opts, &storage.Error{Op: op, Name: name, Kind: backend.ErrNoUpload})
	case int64(len(content)) != opts.Size || crc64nvme.Checksum(content) != opts.CRC64:
		return backend.Info{}, &storage.Error{Op: op, Name: name, Kind: storage.ErrCorrupt}
	}
	listed := opts.TrustServer && !opts.Replace
	trustsCondition := listed && s.obeysPut.Load()
	opts.OnlyCondition = opts.OnlyCondition || trustsCondition
	var info backend.Info
	err = s.sendInherited(opts.Header, opts.Inherited, func(header http.Header) (err error) {
		opts.Header = header
		info, err = s.put(ctx, bucket, key, content, opts)
		return err
	})
	needsTest := listed && !opts.OnlyCondition
	canTest := err == nil && len(content) > 0
	if needsTest && canTest && s.listedPuts.Add(1)%putTestInterval == firstPutTest {
		info.ETag = cmp.Or(s.testPutCondition(ctx, bucket, key, content, opts), info.ETag)
	}
	return info, err
}

// Put probes whether the server enforces If-None-Match, because if it does, later writes can skip their existence
// check. The probe only pays off for many objects, so it first runs after firstPutTest writes. It is repeated every
// putTestInterval writes, in case it failed for an unrelated reason.
const (
	firstPutTest    = 16
	putTestInterval = 1000
)

// testPutCondition tests whether the server enforces If-None-Match in PutObject by resending an object that was just
// created. The request has a wrong MD5, so a server that ignores the precondition does not store a second version. It
// returns the new ETag if the server ignores the MD5 too, and "" otherwise.
func (s *Backend) testPutCondition(ctx context.Context, bucket, key string, content []byte, opts backend.CompleteOptions) string {
	wrongMD5 := base64.StdEncoding.EncodeToString(make([]byte, md5.Size))
	etag, err := withMetadata(key, opts.Metadata, opts.Token, func(put minio.PutObjectOptions) (string, error) {
		return s.sendObject(ctx, bucket, key, content, put, opts, false, wrongMD5)
	})
	s.obeysPut.Store(errors.Is(err, storage.ErrExists))
	return etag
}

// put publishes an object with retries.
func (s *Backend) put(ctx context.Context, bucket, key string, content []byte, opts backend.CompleteOptions) (info backend.Info, err error) {
	const op = "put"
	name := bucket + "/" + key
	unknown := false // whether an attempt may have succeeded
	err = objstore.Retry(ctx, func() error {
		var etag string
		err := s.checkReplaceable(ctx, op, name, opts)
		if err == nil {
			etag, err = s.replaceVersion(ctx, op, name, opts, func(opts backend.CompleteOptions) (string, error) {
				return s.putObject(ctx, bucket, key, content, opts)
			})
		}
		if errors.Is(err, errOtherVersion) && !unknown {
			return err // this call did not write that version, even if the token matches
		}
		if err == nil {
			info = backend.Info{
				Size:      opts.Size,
				Precision: time.Second,
				ETag:      etag,
				Token:     opts.Token,
				CRC64:     opts.CRC64,
				HasCRC64:  true,
				Verified:  s.verifiesChecksums(),
			}
			return nil
		}
		info, err = s.confirm(ctx, name, opts, err)
		unknown = unknown || errors.Is(err, storage.ErrUnknown)
		return err
	})
	if unknown && errors.Is(err, storage.ErrUnavailable) {
		err = &storage.Error{Op: op, Name: name, Kind: storage.ErrUnknown, Err: err}
	}
	return info, err
}

// putObject sends an object in one request, using a checksum that the server supports.
func (s *Backend) putObject(ctx context.Context, bucket, key string, content []byte, opts backend.CompleteOptions) (etag string, err error) {
	send := func(checked bool) (string, error) {
		return withMetadata(key, opts.Metadata, opts.Token, func(put minio.PutObjectOptions) (etag string, err error) {
			err = s.sendContent(ctx, content, checked, &s.putEchoesCRC, func(md5Sum string) (err error) {
				etag, err = s.sendObject(ctx, bucket, key, content, put, opts, checked, md5Sum)
				return err
			})
			return etag, err
		})
	}
	checked := !s.noChecksums.Load()
	etag, err = send(checked)
	if checked && refusesChecksum(err) {
		if etag, err = send(false); err == nil {
			s.noChecksums.Store(true)
		}
	}
	return etag, err
}

// sendObject sends an object once. The transport does not read content after sendObject returns.
func (s *Backend) sendObject(ctx context.Context, bucket, key string, content []byte, put minio.PutObjectOptions, opts backend.CompleteOptions, checked bool, md5Sum string) (etag string, err error) {
	name := bucket + "/" + key
	put.DisableContentSha256 = true
	kind := setCondition(&put, opts)
	if checked {
		put.UserMetadata[headerCRC] = encodeCRC(opts.CRC64)
		put.UserMetadata[headerAlgorithm] = algorithmCRC
	}
	ctx, t, end := newUpload(ctx, bucket, content, opts.BeforeEnd)
	defer end()
	t.header = opts.Header
	stored, err := s.core.PutObject(ctx, bucket, key, bytes.NewReader(content), int64(len(content)), md5Sum, "", put)
	if err != nil {
		return "", t.fail("put", name, kind, err)
	}
	if err := checkEcho("put", name, stored.ChecksumCRC64NVME, opts.CRC64, &s.putEchoesCRC); err != nil {
		return "", err
	}
	return stored.ETag, nil
}
