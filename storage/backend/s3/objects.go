package s3

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"

	"godwit/storage"
	"godwit/storage/backend"
)

// Limits of S3 multipart uploads ("Amazon S3 multipart upload limits").
const (
	minPart  = 5 << 20
	maxPart  = 5 << 30
	maxParts = 10000
)

// checkpoint is the interval between progress records, each of which is a request that costs money.
const checkpoint = 10 * time.Second

// objectTimeout bounds one request about an object that moves no bytes.
const objectTimeout = 20 * time.Second

// Objects is a [storage.ObjectStore]; names are "bucket/key".
type Objects struct {
	cfg  Config
	core *minio.Core
	pool *backend.BufferPool
	// noChecksums is set when the server has refused CRC-64/NVME.
	noChecksums atomic.Bool
	// noChecksumMode is set when the server has refused to return checksums.
	noChecksumMode atomic.Bool
	// conditional is set when the server has shown that it accepts conditional writes.
	conditional atomic.Bool
	// noIfMatch has the operations for which the server has refused If-Match.
	noIfMatch sync.Map
	// layouts helps ListParts to compute the offsets of parts.
	layouts layouts
	// sites holds the stores for other servers, keyed by site name.
	sites sync.Map
}

var _ backend.Sited = (*Objects)(nil)

// OpenObjects returns the object store that cfg describes. It sends no request, and returns
// ErrInvalid if cfg is invalid.
func OpenObjects(cfg Config) (*Objects, error) {
	if cfg.Pool == nil {
		return nil, invalid("open", "s3 objects", "has no memory for parts")
	}
	cfg = cfg.withDefaults()
	core, err := newCore(cfg)
	if err != nil {
		return nil, err
	}
	return &Objects{cfg: cfg, core: core, pool: cfg.Pool}, nil
}

// Limits implements [storage.ObjectStore].
func (s *Objects) Limits() backend.Limits {
	return backend.Limits{
		// The smallest part size is preferred, because an interruption loses the current part of
		// each connection. Larger parts are not faster, because the total number of bytes in flight
		// is the same.
		MinPart: minPart, MaxPart: maxPart, Preferred: minPart, MaxParts: maxParts,
		MaxPut: minPart, Buffered: true, Fenced: true, Checkpoint: checkpoint,
	}
}

// Stat implements [storage.ObjectStore].
func (s *Objects) Stat(ctx context.Context, name string) (backend.ObjectInfo, error) {
	bucket, key, err := s.split("stat", name)
	if err != nil {
		return backend.ObjectInfo{}, err
	}
	var info backend.ObjectInfo
	err = s.withChecksum(func(wanted bool) error {
		return s.retryRead(ctx, "stat", name, func(ctx context.Context, t *exchange) error {
			found, err := s.core.StatObject(ctx, bucket, key, minio.StatObjectOptions{Checksum: wanted})
			info = objectInfo(found, t.received)
			return err
		})
	})
	return info, err
}

// withChecksum calls describe(true), which asks the server for the object's checksum. If the server
// refuses that, it calls describe(false).
func (s *Objects) withChecksum(describe func(wanted bool) error) error {
	wanted := !s.noChecksumMode.Load()
	err := describe(wanted)
	if !wanted || !refusesChecksum(err) {
		return err
	}
	if err = describe(false); !refusesChecksum(err) {
		s.noChecksumMode.Store(true)
	}
	return err
}

// Delete implements [storage.ObjectStore].
func (s *Objects) Delete(ctx context.Context, name string) error {
	bucket, key, err := s.split("delete", name)
	if err != nil {
		return err
	}
	return retry(ctx, func() error {
		ctx, cancel := context.WithTimeout(ctx, objectTimeout)
		defer cancel()
		ctx, t := newExchange(ctx, bucket)
		err := s.core.RemoveObject(ctx, bucket, key, minio.RemoveObjectOptions{})
		if err == nil || minio.ToErrorResponse(err).Code == minio.NoSuchKey {
			return nil
		}
		return t.fail("delete", name, Write, err)
	})
}

// Sync implements [storage.ObjectStore]: a stored part is as durable as the
// server makes it.
func (s *Objects) Sync(context.Context, backend.Upload) error { return nil }

// ReadBack implements [storage.ObjectStore]: parts cannot be read before they
// are published.
func (s *Objects) ReadBack(_ context.Context, up backend.Upload, _ int64) (io.ReadCloser, error) {
	return nil, &storage.Error{Op: "read back", Name: up.Name, Kind: storage.ErrUnsupported}
}

// ClockSkew returns the server's clock minus this machine's, measured with a request for the
// bucket.
func (s *Objects) ClockSkew(ctx context.Context, bucket string) (time.Duration, error) {
	return clockSkew(ctx, s.core, bucket)
}

// split splits an object name, and refuses names in the state store.
func (s *Objects) split(op, name string) (bucket, key string, err error) {
	bucket, key, err = SplitName(name)
	if err != nil {
		return "", "", err
	}
	if s.cfg.Reserved != nil && s.cfg.Reserved(name) {
		return "", "", &storage.Error{
			Op: op, Name: name, Kind: storage.ErrDenied,
			Err: fmt.Errorf("the name is reserved for the state store"),
		}
	}
	return bucket, key, nil
}

// objectInfo converts the response to a HEAD or GET. The header is the one that the server has sent.
func objectInfo(o minio.ObjectInfo, header http.Header) backend.ObjectInfo {
	info := backend.ObjectInfo{Size: o.Size, ModTime: o.LastModified, Changed: o.LastModified, ETag: o.ETag}
	info.Metadata, info.Token = parseMetadata(header)
	info.Metadata.ModTime = cmp.Or(info.Metadata.ModTime, info.ModTime)
	// A composite checksum ("…-3") covers the parts' checksums, not the bytes.
	info.CRC64, info.HasCRC64 = decodeCRC(o.ChecksumCRC64NVME)
	if o.ChecksumMode != "" && !strings.EqualFold(o.ChecksumMode, "FULL_OBJECT") {
		info.CRC64, info.HasCRC64 = 0, false
	}
	return info
}

// Checksum headers (S3 API reference, "Checking object integrity").
const (
	headerCRC       = "X-Amz-Checksum-Crc64nvme"
	headerAlgorithm = "X-Amz-Checksum-Algorithm"
	headerType      = "X-Amz-Checksum-Type"
	headerMode      = "X-Amz-Checksum-Mode"
	algorithmCRC    = "CRC64NVME"
	typeFullObject  = "FULL_OBJECT"
)

// encodeCRC writes a CRC as S3 does: base64 of its big-endian bytes.
func encodeCRC(crc uint64) string {
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint64(nil, crc))
}

// decodeCRC is the inverse of encodeCRC; false when s is anything else.
func decodeCRC(s string) (uint64, bool) {
	raw, err := base64.StdEncoding.DecodeString(s)
	if err != nil || len(raw) != 8 {
		return 0, false
	}
	return binary.BigEndian.Uint64(raw), true
}

// crcHeader returns the headers with the CRC of a part.
func crcHeader(crc uint64) http.Header {
	return http.Header{headerCRC: {encodeCRC(crc)}, headerAlgorithm: {algorithmCRC}}
}
