package storage

import (
	"context"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"time"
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
	// Fenced reports whether the store itself refuses a stale owner's completion (S3 multipart:
	// the recorded ETags must match).
	Fenced bool
	// Checkpoint is how often the progress of a running transfer is recorded.
	Checkpoint time.Duration
}

// StreamBuffer is the memory in bytes that a part streamed into a store which
// is not Buffered needs.
const StreamBuffer = 256 << 10

// Upload names one object under construction.
type Upload struct {
	// Name is the object's name within its store: "bucket/key", or an absolute
	// file path.
	Name string
	// ID is the store's own handle: a multipart upload id, or the name of the
	// partial file.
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
	// Token identifies this attempt of this transfer, is unique to it and safe
	// as a file name. It is kept with the object so that a later owner
	// recognises its own result (see ObjectInfo.Token).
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
	// ContentType is kept with the object where the store can.
	ContentType string
	// Header has additional headers for an object in S3.
	Header http.Header
	// NoCRC64 reports that the server copies the parts, so that their checksums are not known.
	NoCRC64 bool
}

// SameFile reports whether the ETags of two local files belong to versions of one file, and not to a
// file and its replacement. Such a tag begins with the inode and a hyphen.
func SameFile(etag, other string) bool {
	inode, _, found := strings.Cut(etag, "-")
	return found && strings.HasPrefix(other, inode+"-")
}

// CopySource is the version of an object that a server copies.
type CopySource struct{ Name, ETag string }

// CompleteOptions describe how an object is published.
type CompleteOptions struct {
	Token string
	// Size and CRC64 are the whole object's size in bytes and CRC-64/NVME; a
	// store refuses (ErrCorrupt) to publish anything else.
	Size  int64
	CRC64 uint64
	// NoCRC64 is that of BeginOptions. All checksums are 0 then.
	NoCRC64 bool
	// Replace allows replacing an object of the same name; without it
	// Complete returns ErrExists when there is one that is not ours.
	Replace bool
	// TrustServer leaves the protection of an existing object to the server alone. It is for probes
	// of the server, and for names that a listing has shown to be free.
	TrustServer bool
	// Check verifies the parts again before they are published, where the store would not do so by
	// itself; ErrPartLost if one has changed. It is for callers that did not write the parts just
	// now.
	Check bool
	// ModTime is set on the result where the store can, when not zero.
	ModTime time.Time
	// Mode, if not nil, has the permissions of a local file.
	Mode *fs.FileMode
	// Header and ContentType are those of BeginOptions.
	Header      http.Header
	ContentType string
}

// ObjectInfo describes a published object.
type ObjectInfo struct {
	Size    int64
	ModTime time.Time
	// Changed is when anything about the object changed last, its name for example.
	Changed time.Time
	// ETag changes whenever the content changes.
	ETag string
	// Mode has the permissions, 0 where the store keeps none.
	Mode fs.FileMode
	// Token is the BeginOptions.Token the object was built with, if the store
	// keeps it and the size is still the same.
	Token string
	// ContentType is the object's, "" where the store keeps none.
	ContentType string
	// CRC64 is the CRC-64/NVME of the content when the store knows it.
	CRC64    uint64
	HasCRC64 bool
}

// PartWriter takes the bytes of one part. It is used by one goroutine. After an
// error of the source (not of the writer) more bytes may follow: the writer
// keeps what it has.
type PartWriter interface {
	// ReadFrom appends bytes of r until the part is full or r ends or fails.
	// Errors of r come back as they are; errors of the store as *[Error]. It
	// never reads more than the part has room for.
	io.ReaderFrom
	// Len is the number of bytes taken so far, a beginning included.
	Len() int64
	// Bytes is the content so far for buffered stores and nil for others. It
	// is valid until Commit or Discard.
	Bytes() []byte
	// Flush lets ReadBack see the bytes so far, which are no more stored than before.
	// It does nothing where parts are buffered.
	Flush() error
	// Commit stores the part as it is and releases the writer's memory. A part
	// that is shorter than announced must be the last one, or be continued. After an
	// error the writer still holds the part: Commit may be repeated, and
	// Discard must be called in the end.
	Commit(ctx context.Context) (Part, error)
	// Discard drops the part and releases the writer's memory. It is a no-op
	// after Commit.
	Discard()
}

// ObjectStore builds objects from parts and publishes them whole.
//
// Every method returns a *[Error] when it fails. Begin, Commit, Complete,
// Put, Abort and Delete are safe to repeat after an unknown outcome.
type ObjectStore interface {
	Limits() Limits
	// Stat describes a published object; ErrNotFound when there is none.
	Stat(ctx context.Context, name string) (ObjectInfo, error)
	// Begin starts an object. Nothing becomes visible under its name.
	Begin(ctx context.Context, name string, opts BeginOptions) (Upload, error)
	// OpenPart waits for memory and returns a writer for one part. Number and
	// Offset say where the part lies, size how long it is at most.
	OpenPart(ctx context.Context, up Upload, number int, offset, size int64) (PartWriter, error)
	// ContinuePart is OpenPart for a part whose beginning was committed, whole in
	// the end with size bytes. What Commit returns includes the beginning.
	// ErrUnsupported where parts are buffered.
	ContinuePart(ctx context.Context, up Upload, beginning Part, size int64) (PartWriter, error)
	// ListParts returns the parts that are stored intact, in order of their
	// numbers: the store has checked the checksums of those that a power
	// loss may have taken, where it can. ErrNoUpload when the upload is gone.
	ListParts(ctx context.Context, up Upload) ([]Part, error)
	// Sync makes the parts committed so far survive a power loss. A store
	// whose Commit is already durable does nothing.
	Sync(ctx context.Context, up Upload) error
	// ReadBack streams the object's first size bytes before it is published. Where
	// nothing is stored they are anything. A stream that is an io.Seeker reads no more
	// than it is asked for. ErrUnsupported where only published objects are readable.
	ReadBack(ctx context.Context, up Upload, size int64) (io.ReadCloser, error)
	// Complete publishes exactly the given parts. Repeating it after it
	// happened returns the same object. ErrExists when opts.Replace is false
	// and another object has the name; ErrNoUpload when the upload is gone and
	// no object with our Token is there; ErrPartLost when a part is missing or
	// differs.
	Complete(ctx context.Context, up Upload, parts []Part, opts CompleteOptions) (ObjectInfo, error)
	// Put publishes a whole object that fits into memory without an upload. Repeating it
	// after it happened returns the same object; ErrExists as with Complete. Without content (nil) it
	// only confirms an earlier Put: ErrNoUpload if there was none.
	Put(ctx context.Context, name string, content []byte, opts CompleteOptions) (ObjectInfo, error)
	// Abort removes the upload and its parts. An upload that is gone, or was
	// completed, is no error.
	Abort(ctx context.Context, up Upload) error
	// Open streams a published object from offset to its end. ErrNotFound;
	// ErrInvalid when offset is negative or beyond the end.
	Open(ctx context.Context, name string, offset int64) (io.ReadCloser, ObjectInfo, error)
	// Delete removes a published object. One that is missing is no error;
	// ErrInvalid when the name is that of something else, a folder for example.
	Delete(ctx context.Context, name string) error
}

// RangeOpener is an object store that reads more cheaply if it knows where a range ends.
type RangeOpener interface {
	// OpenRange is Open for at most length bytes, which is positive.
	OpenRange(ctx context.Context, name string, offset, length int64) (io.ReadCloser, ObjectInfo, error)
}

// Sited is an object store that can use several servers with the same names. An upload that was
// begun at one of them is continued there, even if the settings have changed.
type Sited interface {
	ObjectStore
	// Site identifies the server in use, without secrets: its URL, if it is not the default one,
	// and a query.
	Site() string
	// At returns the store at a server that Site has returned. It does not fail; requests do.
	At(site string) ObjectStore
}
