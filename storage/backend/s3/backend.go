package s3

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"

	"godwit/internal/hostgate"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// Limits of S3 multipart uploads ("Amazon S3 multipart upload limits").
const (
	minPart  = 5 << 20
	maxPart  = 5 << 30
	maxParts = 10000
)

// fewParts is the part limit on some S3-compatible servers, such as Scaleway.
const fewParts = 1000

// checkpoint is the interval between progress checkpoints. Each checkpoint is a billable request.
const checkpoint = 10 * time.Second

// objectTimeout is the timeout for an object request that transfers no file data.
const objectTimeout = 20 * time.Second

// Backend reads, writes and removes the objects of one S3 server, with one identity. Inside this
// package an object has the name "bucket/key".
type Backend struct {
	objstore.WholeParts
	*server
	guard backend.Guard
	// prefix is prepended to an object name to form the URL that the guard checks.
	prefix string
	// ofRemote returns a backend configured with the given remote's current settings.
	ofRemote func(*remote.Remote) *Backend
	// web opens the targets of redirected downloads. If it is nil, redirects are not followed.
	web backend.Backend
	// network holds the settings for those requests.
	network place.Network
}

// server holds the connections to an S3 server and its detected capabilities.
type server struct {
	cfg  Config
	core *minio.Core
	pool *backend.BufferPool
	// noChecksums is set once the server rejects CRC-64/NVME checksums.
	noChecksums atomic.Bool
	// putEchoesCRC and partEchoesCRC record whether the last PutObject and UploadPart responses included the content's
	// CRC-64/NVME. A server that omits it may have ignored the request header.
	putEchoesCRC, partEchoesCRC atomic.Bool
	// singleChecksum is set if the server accepts a CRC-64/NVME checksum only when Content-MD5 is omitted.
	singleChecksum atomic.Bool
	// noChecksumMode is set once the server rejects a request to return checksums.
	noChecksumMode atomic.Bool
	// badCopies is set once the server reports success for a copy that it did not perform.
	badCopies atomic.Bool
	// conditional is set once the server is known to accept conditional writes.
	conditional atomic.Bool
	// noIfMatch and noIfNoneMatch hold the operations for which the server rejected the respective header.
	noIfMatch, noIfNoneMatch sync.Map
	// obeysPut is set once the server is known to enforce If-None-Match in PutObject, which lets writes skip their
	// existence check. Until then, listedPuts counts the writes that would benefit, to decide when to test the server.
	obeysPut   atomic.Bool
	listedPuts atomic.Int64
	// noTags is set once the server rejects object tags.
	noTags atomic.Bool
	// hasFewParts is set when the server is known to accept no more than fewParts parts.
	hasFewParts atomic.Bool
	// relays is a semaphore that limits the Duplicate calls that download and re-upload content.
	relays chan struct{}
	// layouts records part sizes so that ListParts can compute offsets.
	layouts layouts
	// sites caches the backends for other endpoints, keyed by the string that Site returns.
	sites sync.Map
}

var (
	_ backend.PartWriter = (*Backend)(nil)
	_ backend.Lister     = (*Backend)(nil)
	_ backend.Copier     = (*Backend)(nil)
	_ backend.TimeSetter = (*Backend)(nil)

	_ backend.ConditionChecker = (*Backend)(nil)
	_ backend.ObjectDescriber  = (*Backend)(nil)
	_ backend.FolderMarker     = (*Backend)(nil)
	_ backend.VersionRemover   = (*Backend)(nil)
)

// New returns the object store that cfg describes. It sends no request, and returns
// ErrInvalid if cfg is invalid.
func New(cfg Config) (*Backend, error) {
	if cfg.Pool == nil {
		return nil, objstore.Invalid("open", "s3 objects", "no buffer pool configured for parts")
	}
	cfg = cfg.withDefaults()
	core, err := newCore(cfg)
	if err != nil {
		return nil, err
	}
	s := &server{cfg: cfg, core: core, pool: cfg.Pool, relays: make(chan struct{}, objstore.MaxRelays)}
	s.hasFewParts.Store(strings.HasSuffix(core.EndpointURL().Hostname(), ".scw.cloud"))
	return &Backend{server: s}, nil
}

// permit checks access with the guard and returns the backend to use for the call.
func (s *Backend) permit(ctx context.Context, use backend.Access, url string) (context.Context, *Backend, error) {
	ctx, r, err := s.guard.PermitWithRemote(ctx, use, url)
	if r != nil {
		return ctx, s.ofRemote(r), nil
	}
	return ctx, s, err
}

// Limits implements [backend.PartWriter].
func (s *Backend) Limits() backend.Limits {
	most := maxParts
	if s.hasFewParts.Load() {
		most = fewParts
	}
	return backend.Limits{
		// Prefer the smallest part size, because an interruption loses the part in flight on each connection. Larger
		// parts are no faster, since the total number of bytes in flight stays the same.
		MinPart:    minPart,
		MaxPart:    maxPart,
		Preferred:  minPart,
		MaxParts:   most,
		MaxPut:     minPart,
		Buffered:   true,
		Fenced:     true,
		Checkpoint: checkpoint,
	}
}

// Stat implements [backend.Backend].
func (s *Backend) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	ctx, s, err := s.permit(ctx, backend.Read, at.URL())
	if err != nil {
		return backend.Info{}, err
	}
	info, err := s.stat(ctx, at.Name())
	if err != nil {
		return backend.Info{}, backend.ReadError(err)
	}
	info.Validator = backend.ValidatorOf(info)
	return info, nil
}

func (s *Backend) stat(ctx context.Context, name string) (info backend.Info, err error) {
	err = s.withChecksum(func(wanted bool) (err error) {
		info, _, err = s.headWith(ctx, name, minio.StatObjectOptions{Checksum: wanted})
		return err
	})
	if errors.Is(err, backend.ErrNotPermitted) { // reading a KMS-encrypted object's checksum requires kms:Decrypt
		info, _, err = s.head(ctx, name)
	}
	return info, err
}

// withChecksum calls describe(true) to request the object's checksum. If the server rejects that request, it falls back
// to describe(false).
func (s *Backend) withChecksum(describe func(wanted bool) error) error {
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

// Remove implements [backend.Remover].
func (s *Backend) Remove(ctx context.Context, at backend.Location) error {
	return s.RemoveVersion(ctx, at, "")
}

// RemoveVersion implements [backend.VersionRemover].
func (s *Backend) RemoveVersion(ctx context.Context, at backend.Location, etag string) (err error) {
	defer backend.Convert(&err)
	ctx, s, err = s.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return err
	}
	name := at.Name()
	bucket, key, err := s.split("delete", name)
	if err != nil {
		return err
	}
	remove := func(opts backend.CompleteOptions) (string, error) {
		return "", s.removeOnce(ctx, name, bucket, key, opts.ReplaceETag)
	}
	return objstore.Retry(ctx, func() error {
		_, err := s.replaceVersion(ctx, "delete", name, backend.CompleteOptions{Replace: true, ReplaceETag: etag}, remove)
		return err
	})
}

// removeOnce sends one DELETE request, conditional on etag unless that is empty. A missing key is not an error.
func (s *Backend) removeOnce(ctx context.Context, name, bucket, key, etag string) error {
	ctx, cancel := hostgate.WithTimeout(ctx, objectTimeout)
	defer cancel()
	ctx, t := newExchange(ctx, bucket)
	kind := kindWrite
	if etag != "" {
		kind = kindSwap
		t.header = http.Header{"If-Match": {`"` + etag + `"`}}
	}
	err := s.core.RemoveObject(ctx, bucket, key, minio.RemoveObjectOptions{})
	if err == nil || minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return nil
	}
	return t.fail("delete", name, kind, err)
}

// ClockSkew returns the server's clock minus this machine's, measured with a request for the
// bucket.
func (s *Backend) ClockSkew(ctx context.Context, bucket string) (time.Duration, error) {
	return clockSkew(ctx, s.core, bucket)
}

// split splits an object name into bucket and key. It rejects names reserved for the state store.
func (s *Backend) split(op, name string) (bucket, key string, err error) {
	bucket, key, err = splitName(name)
	if err != nil {
		return "", "", err
	}
	if s.cfg.Reserved != nil && s.cfg.Reserved(name) {
		return "", "", &storage.Error{
			Op:   op,
			Name: name,
			Kind: storage.ErrDenied,
			Err:  fmt.Errorf("name is reserved for the state store"),
		}
	}
	return bucket, key, nil
}

// objectInfo converts a HEAD or GET response to an Info. header is the unmodified response header.
func objectInfo(o minio.ObjectInfo, header http.Header) backend.Info {
	info := backend.Info{
		Size:      o.Size,
		ModTime:   o.LastModified,
		Precision: time.Second,
		Changed:   o.LastModified,
		ETag:      o.ETag,
	}
	info.ServerTime = objstore.ServerTime(header)
	info.Metadata, info.Token = parseMetadata(header)
	info.Metadata.ModTime = cmp.Or(info.Metadata.ModTime, info.ModTime)
	info.Mode = fs.FileMode(info.Metadata.Mode)
	info.Tagged = hasTags(header)
	info.OpaqueETag = hasOpaqueETag(header)
	info.NotedMD5 = objstore.NotedMD5(info.Metadata.User)
	sums := storedChecksums(header)
	info.Checksum = content.ServerChecksum(sums)
	if crc := sums[content.CRC64]; len(crc) == 8 {
		info.CRC64 = binary.BigEndian.Uint64(crc)
		info.HasCRC64 = true
	}
	return info
}

// Permits implements [backend.Guarded].
func (s *Backend) Permits(ctx context.Context, use backend.Access, at backend.Location) error {
	_, _, err := s.permit(ctx, use, at.URL())
	return err
}
