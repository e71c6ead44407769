package backend

import (
	"context"
	"io"
	"net/http"
	"strings"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/parts"
)

// UnknownSize indicates that the size is not known in advance.
const UnknownSize int64 = -1

// Limits describes a store's constraints on multipart uploads.
type Limits struct {
	// MinPart and MaxPart bound the size of a part in bytes; the last part of
	// an object may be smaller than MinPart.
	MinPart, MaxPart int64
	// Preferred is the part size in bytes with the best throughput.
	Preferred int64
	// MaxParts bounds the number of parts of one object.
	MaxParts int
	// MaxPut is the largest size in bytes for which Put is cheaper than a multipart upload.
	MaxPut int64
	// Buffered reports whether each in-flight part is held entirely in memory. If false, parts are
	// streamed through a small buffer; see [StreamBuffer].
	Buffered bool
	// Fenced reports whether the store prevents a node from completing an upload that another node has taken over. This is true
	// for S3, which verifies the ETags of all parts.
	Fenced bool
	// InOrder is true if parts must be uploaded sequentially, which requires Buffered. The size of each part except the last must
	// be a multiple of MinPart, and the last part is not durable until Complete returns. Commit is idempotent. Such stores do not
	// support ListParts or CopyPart, but CopyFile has no size limit.
	InOrder bool
	// Checkpoint is the interval at which a running transfer saves its progress.
	Checkpoint time.Duration
}

// ForPlan returns the limits used to split a file into parts.
func (l Limits) ForPlan() parts.Limits {
	return parts.Limits{MinPart: l.MinPart, MaxPart: l.MaxPart, PreferredPart: l.Preferred, MaxParts: l.MaxParts}
}

// StreamBuffer is the buffer size in bytes for each part in a store that is not Buffered.
const StreamBuffer = 256 << 10

// Upload identifies an upload in progress. It can be persisted, and is only meaningful to the backend that created it.
type Upload struct {
	// Name is the file's location, in the format returned by place.NameInStore.
	Name string
	// ID is the multipart upload ID or the name of the partial file.
	ID string
}

// Part describes a stored part of an upload.
type Part struct {
	// Number counts from 1; Offset and Size are in bytes within the object.
	Number int
	Offset int64
	Size   int64
	// ETag is the entity tag the store returned for the part.
	ETag string
	// CRC64 is the CRC-64/NVME of the part's bytes.
	CRC64 uint64
}

// BeginOptions configures a new upload.
type BeginOptions struct {
	// Token uniquely identifies the transfer attempt and is safe to use as a file name. It is stored with the object, so that
	// after a failover the transfer can tell whether it wrote the object.
	Token string
	// Size is the object's size in bytes, or UnknownSize.
	Size int64
	// Retry is true if an earlier call to Begin with the same Token may have succeeded. The store then removes or reuses that
	// upload to avoid leaking it. Since is the earliest possible time of that call.
	Retry bool
	Since time.Time
	// Replace indicates that Complete will be allowed to overwrite an existing object. If false, stores
	// that cannot prevent overwrites return ErrUnsupported.
	Replace bool
	// ReplaceETag is described in CompleteOptions. Begin may fail early if it does not match.
	ReplaceETag string
	// Metadata is stored with the object, if the store supports it.
	Metadata content.Metadata
	// Inherited holds additional attributes to copy from the source object. Values in Header take precedence.
	Inherited content.Attributes
	// Header holds additional S3 object headers. They take precedence over Metadata.
	Header http.Header
	// NoCRC64 indicates that part checksums are unknown because the parts are copied server-side.
	NoCRC64 bool
}

// SameFile reports whether two local ETags refer to the same inode, possibly with different content.
// A local file's ETag starts with its inode number and a hyphen.
func SameFile(etag, other string) bool {
	inode, _, found := strings.Cut(etag, "-")
	return found && strings.HasPrefix(other, inode+"-")
}

// WithoutChangeTime strips the trailing status change time from a local file's ETag. The result contains the
// inode, size and modification time, and is not affected by chmod or new hard links.
func WithoutChangeTime(etag string) string {
	return etag[:max(strings.LastIndex(etag, "-"), 0)]
}

// CopySource identifies the source object and version for a server-side copy.
type CopySource struct{ URL, ETag string }

// CompleteOptions configures how an object is published.
type CompleteOptions struct {
	Token string
	// Size and CRC64 are the expected size in bytes and CRC-64/NVME of the whole object.
	// The store returns ErrCorrupt if the content does not match.
	Size  int64
	CRC64 uint64
	// NoCRC64 is described in BeginOptions. If set, all checksums are 0.
	NoCRC64 bool
	// Replace allows overwriting an existing object. If false, Complete returns ErrExists when an
	// object with a different token already has the name.
	Replace bool
	// ReplaceETag, if set, makes the write fail with ErrMismatch unless the existing object has this ETag. It is ignored for
	// local files. S3 also accepts request.NoObject.
	ReplaceETag string
	// TrustServer indicates that the caller has already checked that the file does not exist. The store may then skip its own
	// check if the server supports conditional writes. For local files, Put returns ErrExists if the name is taken, even by an
	// earlier call.
	TrustServer bool
	// OnlyCondition disables the client-side existence check. It is used to test whether a server supports conditional writes.
	OnlyCondition bool
	// Check verifies the parts again before publishing, if the store does not do so automatically.
	// A modified part results in ErrPartLost. Callers should set it when they did not just write
	// the parts themselves.
	Check bool
	// Metadata, Inherited and Header are described in BeginOptions. For local files, the permissions in Metadata
	// are masked by the umask or default ACL, and by the permissions of the file being replaced.
	Metadata  content.Metadata
	Inherited content.Attributes
	Header    http.Header
	// ExactMode applies the permissions in Metadata to a local or SFTP file without masking them.
	ExactMode bool
	// BeforeEnd, if not nil, is called just before Put sends the last byte of an object, after the precondition is checked again.
	// If it returns an error or the precondition fails, the object is not created.
	BeforeEnd func() error
}

// PartSink receives the bytes of one part. It is not safe for concurrent use. If reading from the
// source fails, the sink keeps the bytes received so far and accepts more.
type PartSink interface {
	// ReadFrom appends bytes from r until the part is full, r reaches EOF, or an error occurs. Errors from r
	// are returned unchanged; backend errors carry a storage.Kind. It never reads past the end of the part.
	io.ReaderFrom
	// Len returns the number of bytes received so far, including a prefix passed to ContinuePart.
	Len() int64
	// Bytes returns the content received so far, or nil if the store is not buffered.
	// The slice is valid until Commit or Discard.
	Bytes() []byte
	// Flush makes the bytes written so far visible to ReadBack, but does not commit them. It does
	// nothing if parts are buffered.
	Flush() error
	// Commit stores the part and releases its memory. A part shorter than its declared size must be
	// the last part, or be extended with ContinuePart. After an error the sink still holds the data:
	// Commit may be retried, and Discard must eventually be called.
	Commit(ctx context.Context) (Part, error)
	// Discard drops the part and releases the writer's memory. It is a no-op
	// after Commit.
	Discard()
}

// PartWriter is a Backend that assembles files from parts and publishes them atomically. Parts may be
// written in any order unless [Limits] says otherwise. Begin, Commit, Complete, Put, Abort and Remove are
// safe to retry after an unknown outcome.
//
// In addition to its code, every error wraps a kind such as ErrNotFound, which can be tested with
// errors.Is or storage.KindOf.
type PartWriter interface {
	Backend
	Remover
	Limits() Limits
	// Site returns the endpoint in use, so that an upload can resume on the same server after a configuration change. The result
	// is a URL (omitted for the default endpoint) and a query string, without secrets. It is empty if the endpoint is not
	// configurable.
	Site() string
	// Begin starts an upload. The object is not visible until Complete.
	Begin(ctx context.Context, at Location, opts BeginOptions) (Upload, error)
	// OpenPart waits for memory and returns a writer for one part. number and offset give the
	// position of the part, and size is its maximum length.
	OpenPart(ctx context.Context, up Upload, number int, offset, size int64) (PartSink, error)
	// ContinuePart is like OpenPart, but resumes a part whose prefix was already committed. size is the
	// length of the whole part, and the result of Commit includes the prefix. It returns
	// ErrUnsupported if parts are buffered.
	ContinuePart(ctx context.Context, up Upload, beginning Part, size int64) (PartSink, error)
	// ListParts returns the intact stored parts, sorted by number. Where possible, it verifies the
	// checksums of parts that a power loss could have corrupted. It returns ErrNoUpload if the upload
	// no longer exists, and ErrUnsupported if parts can be checked only by Complete.
	ListParts(ctx context.Context, up Upload) ([]Part, error)
	// Sync flushes the committed parts to stable storage. It is a no-op if Commit is already durable.
	Sync(ctx context.Context, up Upload) error
	// ReadBack streams the first size bytes of an unpublished object. Ranges that were not written
	// have arbitrary content. A stream that is an io.Seeker reads no more than requested. ReadBack
	// returns ErrUnsupported if only published objects are readable.
	ReadBack(ctx context.Context, up Upload, size int64) (io.ReadCloser, error)
	// Complete publishes an object made of exactly the given parts. It is idempotent. It returns
	// ErrExists if opts.Replace is false and a different object has the name, ErrNoUpload if the
	// upload no longer exists and no object has opts.Token, and ErrPartLost if a part is missing or
	// was modified.
	Complete(ctx context.Context, up Upload, parts []Part, opts CompleteOptions) (Info, error)
	// Put publishes a whole object from memory in a single step. It is idempotent, and returns ErrExists
	// under the same conditions as Complete. If content is nil, Put only checks that an earlier call
	// succeeded, and returns ErrNoUpload otherwise.
	Put(ctx context.Context, at Location, content []byte, opts CompleteOptions) (Info, error)
	// Abort removes the upload and its parts. It returns nil if the upload no longer exists or was
	// already completed.
	Abort(ctx context.Context, up Upload) error
}

// ConditionChecker is implemented by a [PartWriter] that may be unable to prevent overwrites. This happens if the server does not
// support conditional writes and the credentials do not allow checking whether a file exists.
type ConditionChecker interface {
	// CheckConditions returns ErrUnsupported if the file cannot be written without the risk of overwriting. It has no side
	// effects.
	CheckConditions(ctx context.Context, at Location) error
}

// Copier is a [PartWriter] that supports server-side copies. The source and destination must use the
// same credentials.
type Copier interface {
	// CopyFile copies a file on the server and publishes it like [PartWriter.Put].
	CopyFile(ctx context.Context, from CopySource, to Location, opts CompleteOptions) (Info, error)
	// CopyPart copies a byte range of a file into an upload started with NoCRC64, and returns the
	// part's ETag.
	CopyPart(ctx context.Context, from CopySource, up Upload, part Part) (etag string, err error)
	// Duplicate copies a file of any size, including its metadata. If the server rejects a server-side
	// copy, the content is downloaded and uploaded again. It uses only Token, Replace, TrustServer,
	// Inherited, Header and, if not empty, Metadata from opts.
	// It does not allocate from the buffer pool, so the caller may hold buffers.
	Duplicate(ctx context.Context, from CopySource, to Location, opts CompleteOptions) error
}
