package backend

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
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
	// InOrder is true if the store accepts parts only sequentially, in multiples of MinPart except the last. Such a store must be
	// Buffered, does not support ListParts or CopyPart, and makes the last part durable only in Complete.
	InOrder bool
	// Checkpoint is the interval at which a running transfer saves its progress.
	Checkpoint time.Duration
}

// ForPlan converts l to a [parts.Limits].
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
	// Retry is true if an earlier attempt, made no earlier than Since, may already have started this upload. The store then reuses
	// or removes that upload to avoid leaking it.
	Retry bool
	Since time.Time
	// Replace indicates that Complete will be allowed to overwrite an existing object. If false, stores
	// that cannot prevent overwrites return ErrUnsupported.
	Replace bool
	// ReplaceETag, if set, is the ETag that the existing object must have. Begin may check it to fail early.
	ReplaceETag string
	// Metadata is stored with the object, if the store supports it.
	Metadata content.Metadata
	// Inherited holds attributes to copy from the source object.
	Inherited content.Attributes
	// Header holds user-supplied S3 object headers, which override all other metadata.
	Header http.Header
	// NoCRC64 disables part checksums. It is used for server-side copies, where the client never sees the data.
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
	// NoCRC64 must be set if the upload was started without part checksums.
	NoCRC64 bool
	// Replace allows overwriting an existing object. If false, Complete returns ErrExists when an
	// object with a different token already has the name.
	Replace bool
	// ReplaceETag, if set, makes the write fail with ErrMismatch unless the existing object has this ETag. Local files ignore it.
	ReplaceETag string
	// TrustServer lets the store skip its own existence check and rely on a conditional write alone, because the caller
	// has already checked that the file does not exist. For local files, Put then returns ErrExists even if the file
	// was written by an earlier attempt.
	TrustServer bool
	// OnlyCondition disables the client-side existence check. It is used to test whether a server supports conditional writes.
	OnlyCondition bool
	// Check verifies the content again just before publishing, if the store does not do so automatically. Modified
	// content results in ErrPartLost. Callers should set it when they did not just write the parts themselves, or when
	// the object must have a checksum that they verified.
	Check bool
	// Metadata, Inherited and Header are stored with the object; see [BeginOptions]. The permissions of a local file are limited by
	// the umask and by those of the file it replaces.
	Metadata  content.Metadata
	Inherited content.Attributes
	Header    http.Header
	// ExactMode applies the permissions in Metadata to a local or SFTP file without masking them.
	ExactMode bool
	// BeforeEnd, if not nil, is called just before Put sends the last byte, after the precondition is rechecked. An error aborts the
	// upload.
	BeforeEnd func() error
}

// CRCDiffers reports whether a stored object's CRC differs from the expected one. It is false if either is unknown.
func (o CompleteOptions) CRCDiffers(stored Info) bool {
	return stored.HasCRC64 && !o.NoCRC64 && stored.CRC64 != o.CRC64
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
	// Commit stores the part and releases its memory. If it fails, the caller must either retry it or call Discard. A part shorter
	// than its declared size must be the last one, or be extended with ContinuePart.
	Commit(ctx context.Context) (Part, error)
	// Discard drops the part and releases the writer's memory. It is a no-op
	// after Commit.
	Discard()
}

// PartWriter is a Backend that assembles files from parts and publishes them atomically. Parts may be written in any order unless
// [Limits] says otherwise. Begin, Commit, Complete, Put, Abort and Remove are safe to retry after an unknown outcome. Errors can be
// tested with errors.Is against sentinels such as ErrNotFound.
type PartWriter interface {
	Backend
	Remover
	Limits() Limits
	// Site returns the endpoint in use, without secrets, or "" if it is not configurable. Callers save it so that an upload resumes
	// on the same server even if the configuration changes.
	Site() string
	// Begin starts an upload. The object is not visible until Complete.
	Begin(ctx context.Context, at Location, opts BeginOptions) (Upload, error)
	// OpenPart waits for memory and returns a writer for one part. number and offset give the
	// position of the part, and size is its maximum length.
	OpenPart(ctx context.Context, up Upload, number int, offset, size int64) (PartSink, error)
	// ContinuePart reopens a partly written part for appending. size is the length of the whole part. It returns ErrUnsupported if
	// the store buffers parts in memory.
	ContinuePart(ctx context.Context, up Upload, beginning Part, size int64) (PartSink, error)
	// ListParts returns the intact parts of an upload, sorted by number. It returns ErrNoUpload if the upload no longer exists, and
	// ErrUnsupported if the store cannot list parts.
	ListParts(ctx context.Context, up Upload) ([]Part, error)
	// Sync flushes the committed parts to stable storage. It is a no-op if Commit is already durable.
	Sync(ctx context.Context, up Upload) error
	// ReadBack reads the first size bytes of an unfinished upload. Ranges that were not written have arbitrary content. It returns
	// ErrUnsupported if the store cannot read unfinished uploads.
	ReadBack(ctx context.Context, up Upload, size int64) (io.ReadCloser, error)
	// Complete assembles the parts and publishes the object. It returns ErrExists if a different object has the name and opts.Replace
	// is false, ErrNoUpload if the upload no longer exists and no object has opts.Token, and ErrPartLost if a part is missing or
	// corrupt.
	Complete(ctx context.Context, up Upload, parts []Part, opts CompleteOptions) (Info, error)
	// Put writes a whole object in a single request. It returns ErrExists as Complete does. If content is nil, Put only
	// checks whether an earlier call has already written the object, and returns ErrNoUpload if not.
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

// Discarder is a [PartWriter] that can free the space used by data that is no longer needed.
type Discarder interface {
	// DiscardStart frees the first size bytes of an upload, which then read as zeros. size is a multiple of 1 MiB.
	DiscardStart(ctx context.Context, up Upload, size int64) error
	// FreeSpace returns how many bytes are free on the disk of an upload, or 0 if that is unknown.
	FreeSpace(up Upload) int64
}

// SparseSink is a [PartSink] that can write sparse files.
type SparseSink interface {
	// UseHoles makes the sink store blocks of zeros as holes. Call it only if the upload began with sparse metadata.
	UseHoles()
}

// CloningSink is a [PartSink] that can share the disk blocks of a local file instead of writing its bytes again.
type CloningSink interface {
	// Clone takes the part's content from the same range of source, if the sink is empty and the file system can. The
	// caller must still pass that content to ReadFrom, for the checksum, and must detect changes to source.
	Clone(source *os.File)
}

// Skip advances r to offset n, by seeking if possible and otherwise by discarding n bytes.
func Skip(r io.Reader, n int64) error {
	if s, ok := r.(io.Seeker); ok {
		_, err := s.Seek(n, io.SeekStart)
		return err
	}
	_, err := io.CopyN(io.Discard, r, n)
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// Copier is a [PartWriter] that supports server-side copies. The source and destination must use the
// same credentials.
type Copier interface {
	// CopyFile copies a file on the server and publishes it like [PartWriter.Put].
	CopyFile(ctx context.Context, from CopySource, to Location, opts CompleteOptions) (Info, error)
	// CopyPart copies a byte range of a file into an upload started with NoCRC64, and returns the
	// part's ETag.
	CopyPart(ctx context.Context, from CopySource, up Upload, part Part) (etag string, err error)
	// Duplicate copies a file and its metadata within the store, falling back to download and upload if the server cannot copy it.
	// It does not allocate from the buffer pool, so it is safe to call while holding buffers. It uses only Token, Replace,
	// TrustServer, Inherited, Header and non-empty Metadata from opts.
	Duplicate(ctx context.Context, from CopySource, to Location, opts CompleteOptions) error
}
