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

// UnknownSize is used when the number of bytes is not known beforehand.
const UnknownSize int64 = -1

// Limits are the limits of a store for the parts of an object.
type Limits struct {
	// MinPart and MaxPart bound the size of a part in bytes; the last part of
	// an object may be smaller than MinPart.
	MinPart, MaxPart int64
	// Preferred is the part size in bytes with the best throughput.
	Preferred int64
	// MaxParts bounds the number of parts of one object.
	MaxParts int
	// MaxPut is the size in bytes up to which Put costs less than an upload.
	MaxPut int64
	// Buffered reports whether a part in flight is held in memory as a whole; otherwise it streams
	// through a small buffer, see [StreamBuffer].
	Buffered bool
	// Fenced reports whether the store itself refuses to complete an upload for an owner that has
	// been replaced. S3 does, because the ETags that the owner recorded must match the stored
	// parts.
	Fenced bool
	// InOrder reports whether a Buffered store appends the parts to one stream. Each part is then committed after
	// the one before it, and all but the last are multiples of MinPart. Committing a part again is harmless. The
	// last part is durable only after Complete. ListParts and CopyPart return ErrUnsupported, and CopyFile accepts
	// any size.
	InOrder bool
	// Checkpoint is how often the progress of a running transfer is recorded.
	Checkpoint time.Duration
}

// ForPlan returns the limits that decide how a file is divided.
func (l Limits) ForPlan() parts.Limits {
	return parts.Limits{MinPart: l.MinPart, MaxPart: l.MaxPart, PreferredPart: l.Preferred, MaxParts: l.MaxParts}
}

// StreamBuffer is the memory in bytes that one part needs in a store that is not Buffered.
const StreamBuffer = 256 << 10

// Upload is the handle of a file under construction. It is stored in records, and means something
// only to the kind of backend that has returned it.
type Upload struct {
	// Name is the place of the file, in the form of place.NameInStore.
	Name string
	// ID is the id of a multipart upload, or the name of a partial file.
	ID string
}

// Part is one stored part.
type Part struct {
	// Number counts from 1; Offset and Size are in bytes within the object.
	Number int
	Offset int64
	Size   int64
	// ETag is the store's token for the stored bytes.
	ETag string
	// CRC64 is the CRC-64/NVME of the part's bytes.
	CRC64 uint64
}

// BeginOptions describe an object about to be built.
type BeginOptions struct {
	// Token uniquely identifies this attempt of this transfer, and is safe as a file name. It is
	// stored with the object so that a later owner recognizes its own result (see
	// Info.Token).
	Token string
	// Size is the object's size in bytes, or UnknownSize.
	Size int64
	// Retry reports that an earlier Begin with the same Token, at or after Since, may have
	// succeeded. The store then removes or reuses the upload, so that none is left behind.
	Retry bool
	Since time.Time
	// Replace reports that Complete will be allowed to replace an object. Without it a store that
	// cannot prevent replacing fails with ErrUnsupported.
	Replace bool
	// ReplaceETag is the same as in CompleteOptions. Begin may already fail because of it.
	ReplaceETag string
	// Metadata is stored with the object, as far as the store supports that.
	Metadata content.Metadata
	// Inherited has further attributes of an object in the same kind of store. Header takes precedence.
	Inherited content.Attributes
	// Header has additional headers for an object in S3. They take precedence over Metadata.
	Header http.Header
	// NoCRC64 reports that the server copies the parts, so that their checksums are not known.
	NoCRC64 bool
}

// SameFile reports whether the ETags of two local files belong to versions of the same file, as
// opposed to a file and its replacement. The ETag of a local file begins with the inode and a
// hyphen.
func SameFile(etag, other string) bool {
	inode, _, found := strings.Cut(etag, "-")
	return found && strings.HasPrefix(other, inode+"-")
}

// WithoutChangeTime returns the ETag of a local file without its last part, the status change time. The rest has the
// inode, the size and the modification time, and is not affected by chmod or a new hard link.
func WithoutChangeTime(etag string) string {
	return etag[:max(strings.LastIndex(etag, "-"), 0)]
}

// CopySource is the version of an object that a server copies.
type CopySource struct{ URL, ETag string }

// CompleteOptions describe how an object is published.
type CompleteOptions struct {
	Token string
	// Size and CRC64 are the whole object's size in bytes and CRC-64/NVME; a
	// store refuses (ErrCorrupt) to publish anything else.
	Size  int64
	CRC64 uint64
	// NoCRC64 is the same as in BeginOptions. If it is set, all checksums are 0.
	NoCRC64 bool
	// Replace allows replacing an object of the same name. Without it, Complete returns ErrExists
	// if an object with that name exists and is not ours.
	Replace bool
	// ReplaceETag, if not "", is the only version that may be replaced. A write returns ErrMismatch if
	// the name has another version or none. A local folder ignores it. For S3 it may also be request.NoObject.
	ReplaceETag string
	// TrustServer is for a name that a listing has shown to be free. A store need not look it up again if its
	// server has been seen to obey the condition of this kind of write. Put to a local folder then returns
	// ErrExists for any file or link with the name, even for the result of an earlier call.
	TrustServer bool
	// OnlyCondition relies on the server alone not to replace an object. It is meant for tests of the server.
	OnlyCondition bool
	// Check verifies the parts again before they are published, if the store does not do so
	// automatically. A changed part causes ErrPartLost. Check is for callers that did not just
	// write the parts.
	Check bool
	// Metadata, Inherited and Header are the same as in BeginOptions. A local file gets the permissions in
	// Metadata without those that the umask or a default ACL clears, and those that a replaced file did not grant.
	Metadata  content.Metadata
	Inherited content.Attributes
	Header    http.Header
	// ExactMode gives a local file, or one on an SFTP server, all the permissions in Metadata.
	ExactMode bool
	// BeforeEnd, if not nil, is called by a Put to a bucket before each request sends its last byte, after
	// another check of the precondition. If either fails, that request publishes nothing.
	BeforeEnd func() error
}

// PartSink receives the bytes of one part. It must be used by only one goroutine. If reading from
// the source fails, the writer keeps the bytes that it has and accepts more.
type PartSink interface {
	// ReadFrom appends bytes from r until the part is full or r ends or fails. Errors from r are
	// returned unchanged, and errors of the backend have a storage.Kind. It never reads more than fits into
	// the part.
	io.ReaderFrom
	// Len returns the number of bytes received so far, including a prefix passed to ContinuePart.
	Len() int64
	// Bytes is the content so far for buffered stores and nil for others. It
	// is valid until Commit or Discard.
	Bytes() []byte
	// Flush makes the bytes written so far visible to ReadBack, but does not commit them. It does
	// nothing if parts are buffered.
	Flush() error
	// Commit stores the part and releases the writer's memory. A part that is shorter than
	// announced must be the last part, or be extended with ContinuePart. After an error the writer
	// still holds the part; Commit may be retried, and Discard must eventually be called.
	Commit(ctx context.Context) (Part, error)
	// Discard drops the part and releases the writer's memory. It is a no-op
	// after Commit.
	Discard()
}

// PartWriter is a Backend that builds files from parts, which are written in any order unless its
// [Limits] say otherwise, and publishes them whole. Begin, Commit, Complete, Put, Abort and Remove are safe to
// repeat after an unknown outcome.
//
// Besides its code, each error has a kind such as ErrNotFound, which errors.Is and storage.KindOf
// find in its cause.
type PartWriter interface {
	Backend
	Remover
	Limits() Limits
	// Site identifies the server in use, so that an upload resumes on the server where it began even
	// if the settings have changed; see Location.Site. It is the server's URL, which is omitted for
	// the default server, and a query. It has no secrets, and is "" if there is no choice of servers.
	Site() string
	// Begin starts an object. Nothing becomes visible under its name.
	Begin(ctx context.Context, at Location, opts BeginOptions) (Upload, error)
	// OpenPart waits for memory and returns a writer for one part. number and offset give the
	// position of the part, and size is its maximum length.
	OpenPart(ctx context.Context, up Upload, number int, offset, size int64) (PartSink, error)
	// ContinuePart is like OpenPart, for a part whose beginning was already committed. size is the
	// length of the whole part, and the result of Commit includes the beginning. It returns
	// ErrUnsupported if parts are buffered.
	ContinuePart(ctx context.Context, up Upload, beginning Part, size int64) (PartSink, error)
	// ListParts returns the parts that are stored intact, ordered by number. If it can, the store
	// verifies the checksums of the parts that a power loss may have damaged. It returns
	// ErrNoUpload if the upload is gone, and ErrUnsupported if only Complete can check the parts.
	ListParts(ctx context.Context, up Upload) ([]Part, error)
	// Sync makes the parts committed so far survive a power loss. A store
	// whose Commit is already durable does nothing.
	Sync(ctx context.Context, up Upload) error
	// ReadBack streams the first size bytes of an unpublished object. Ranges that were not written
	// have arbitrary content. A stream that is an io.Seeker reads no more than requested. ReadBack
	// returns ErrUnsupported if only published objects are readable.
	ReadBack(ctx context.Context, up Upload, size int64) (io.ReadCloser, error)
	// Complete publishes exactly the given parts. Repeating a successful call returns the same
	// object. It returns ErrExists if opts.Replace is false and a different object has the name,
	// ErrNoUpload if the upload is gone and no object has our Token, and ErrPartLost if a part is
	// missing or differs.
	Complete(ctx context.Context, up Upload, parts []Part, opts CompleteOptions) (Info, error)
	// Put publishes a whole object from memory, without an upload. Repeating a successful call
	// returns the same object. Put returns ErrExists as Complete does. With nil content it only
	// confirms an earlier Put, and returns ErrNoUpload if there was none.
	Put(ctx context.Context, at Location, content []byte, opts CompleteOptions) (Info, error)
	// Abort removes the upload and its parts. An upload that is gone, or was
	// completed, is no error.
	Abort(ctx context.Context, up Upload) error
}

// ConditionChecker is a [PartWriter] that may be unable to protect an existing file, because its server
// has no conditional writes and the credentials may not look up the name.
type ConditionChecker interface {
	// CheckConditions returns ErrUnsupported if a file can be published only with Replace. It changes
	// nothing.
	CheckConditions(ctx context.Context, at Location) error
}

// Copier is a [PartWriter] whose server copies its own files, with the same credentials at both
// ends.
type Copier interface {
	// CopyFile publishes a copy of a file, as [PartWriter.Put] does.
	CopyFile(ctx context.Context, from CopySource, to Location, opts CompleteOptions) (Info, error)
	// CopyPart stores a range of a file as a part of an upload without checksums, and returns the
	// ETag of the part.
	CopyPart(ctx context.Context, from CopySource, up Upload, part Part) (etag string, err error)
	// Duplicate publishes a copy of a file of any size, with its metadata. If the server refuses to
	// copy, the content is read and sent back. Of opts it uses Token, Replace, TrustServer,
	// Inherited and Header, and Metadata unless that is empty.
	// It takes no memory from the pool, so the caller may hold some.
	Duplicate(ctx context.Context, from CopySource, to Location, opts CompleteOptions) error
}
