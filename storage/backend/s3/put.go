package s3

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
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
	opts.Header = withInherited(opts.Header, opts.Inherited)
	name := at.Name()
	bucket, key, err := s.split(op, name)
	switch {
	case err != nil:
		return backend.Info{}, err
	case !objstore.IsToken(opts.Token):
		return backend.Info{}, objstore.Invalid(op, name, "token may hold only [A-Za-z0-9._-]")
	case content == nil:
		return s.confirm(ctx, name, opts, &storage.Error{Op: op, Name: name, Kind: backend.ErrNoUpload})
	case int64(len(content)) != opts.Size || crc64nvme.Checksum(content) != opts.CRC64:
		return backend.Info{}, &storage.Error{Op: op, Name: name, Kind: storage.ErrCorrupt}
	}
	if !opts.Replace {
		if err := s.checkConditions(ctx, name, bucket, key); err != nil {
			return backend.Info{}, err
		}
	}
	var info backend.Info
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
			return err // whatever its token is, this call has not written that version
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
	if err != nil && !opts.Replace {
		err = withConditionHint(err)
	}
	return info, withHeaderHint(err, opts.Header)
}

// putObject sends an object in one request, with a checksum that the server knows.
func (s *Backend) putObject(ctx context.Context, bucket, key string, content []byte, opts backend.CompleteOptions) (etag string, err error) {
	send := func(checked bool) (string, error) {
		return withMetadata(key, opts.Metadata, opts.Token, func(put minio.PutObjectOptions) (string, error) {
			return s.sendObject(ctx, bucket, key, content, put, opts, checked)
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

// sendObject sends an object once. After it has returned, the transport no longer reads content.
// Content-MD5 lets a bucket with Object Lock accept the object even if the server does not support
// the other checksum.
func (s *Backend) sendObject(ctx context.Context, bucket, key string, content []byte, put minio.PutObjectOptions, opts backend.CompleteOptions, checked bool) (etag string, err error) {
	name := bucket + "/" + key
	put.DisableContentSha256 = true
	kind := setCondition(&put, opts)
	var md5Sum string
	if checked {
		put.UserMetadata[headerCRC] = encodeCRC(opts.CRC64)
		put.UserMetadata[headerAlgorithm] = algorithmCRC
	} else {
		sum := md5.Sum(content)
		md5Sum = base64.StdEncoding.EncodeToString(sum[:])
	}
	ctx, t, end := newUpload(ctx, bucket, content, opts.BeforeEnd)
	defer end()
	t.header = opts.Header
	stored, err := s.core.PutObject(ctx, bucket, key, bytes.NewReader(content), int64(len(content)), md5Sum, "", put)
	if err != nil {
		return "", t.fail("put", name, kind, err)
	}
	if s.contradicts(stored.ChecksumCRC64NVME, opts.CRC64) {
		return "", &storage.Error{
			Op:   "put",
			Name: name,
			Kind: storage.ErrCorrupt,
			Err:  errors.New("the server's checksum differs from ours"),
		}
	}
	return stored.ETag, nil
}
