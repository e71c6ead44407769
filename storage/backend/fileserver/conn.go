package fileserver

import (
	"errors"
	"io"

	"godwit/storage/backend/upload"
)

// Conn provides the protocol-specific server operations that the [Publisher] needs for one upload. It connects on first
// use and applies its own timeouts. Its methods are called from a single goroutine.
type Conn interface {
	// Names returns the names of the destination and the file being written, in the form that the other methods accept.
	// They are equal if there is no temporary file.
	Names() (destination, partial string)
	// Traits describes the server's behavior. It is only called after at least one operation has been performed.
	Traits() Traits

	// Lookup stats a file. If the server rejects the request, Lookup returns an unknown Entry, not an error.
	Lookup(name string) (Entry, error)
	// Read returns a reader for a file, starting at offset from. The caller reads at most one byte past the end offset.
	// Both Read and the reader return a [Refusal] if the server does not allow reading. An EOF can be trusted only if
	// the subsequent Close succeeds.
	Read(name string, from, to int64) (io.ReadCloser, error)
	// Write writes the upload's content to a file and closes it. At offset 0 it creates or truncates the file, and
	// creates missing folders. If the offset is at the end of the content, it only makes the file durable. It calls
	// [upload.MayChange] just before it starts.
	//
	// It returns a [Refusal] if the server will not open the file, a [StartOver] error if the server cannot resume, and
	// [ErrNotStored] if the server fails to close the file.
	Write(name string, opts WriteOptions) (Written, error)
	// SetAttributes sets an uploaded file's modification time and permissions, to the extent that the server allows.
	// The own and replaced arguments describe the uploaded file and the file it will replace.
	SetAttributes(name string, own, replaced Entry) error
	// Rename renames a file. If it returns a [Refusal], the publisher determines the cause and tries a fallback.
	Rename(from, to string, overwrite Overwrite) error
	// Remove removes a file.
	Remove(name string) error

	// Explain converts an error from an operation or from the publisher to a user-facing failure.
	Explain(err error) *upload.Failure
	// Close releases the connection. outcome is the error that the attempt finished with, if any.
	Close(outcome error)
}

// Traits describes the server-specific behavior that the publisher depends on.
type Traits struct {
	Resume Resume
	// Syncs is true if the server can flush a file to disk. This implies a real file system, so a resumed upload can
	// keep the correct prefix of a file and overwrite the rest.
	Syncs bool
	// Conforms is true if the server is known to follow its protocol: a rename replaces a file only when asked to, and
	// a resumed file keeps its earlier bytes.
	Conforms bool
	// CreatesExclusively is true if the protocol can create a file only if it does not exist yet; see
	// [WriteOptions.Exclusive].
	CreatesExclusively bool
	// Overwrites is true if Rename can always replace a file, so the old file never has to be moved aside.
	Overwrites bool
	// VagueRefusals is true if the server replies the same way for missing and inaccessible files.
	VagueRefusals bool
	// ZeroMayBeUnknown is true if a reported size of 0 may mean that the server did not provide a size.
	ZeroMayBeUnknown bool
	// ReadUnsized is true if an uploaded file must always be read back and verified when the server does not report its
	// size. Otherwise the server's confirmation is sufficient for an uninterrupted upload.
	ReadUnsized bool
}

// Resume specifies how to find the offset at which an interrupted upload resumes.
type Resume int

const (
	// ResumeNever is for protocols that cannot append. An interrupted upload starts over unless the file was completely
	// written.
	ResumeNever Resume = iota
	// ResumeAtSize resumes at the file size reported by the server, provided that the end of the file matches the
	// source.
	ResumeAtSize
	// ResumeVerified resumes after the bytes that were synced, or that match the source when read back. The size alone
	// is unreliable: after a power failure, a file can have its full size but contain zeros.
	ResumeVerified
)

// Entry is the result of looking up a name on a server. If neither Exists nor Missing is set, the server rejected the
// lookup.
type Entry struct {
	Exists, Missing bool
	// Dir is true if the name exists and is a folder.
	Dir bool
	// File is valid only if Exists is true. Its modification time, if set, is used to recognize an already renamed
	// upload without reading it back.
	File
}

func (e Entry) unknown() bool { return !e.Exists && !e.Missing }

func (e Entry) isSameAs(o *Entry) bool {
	return e.Exists == o.Exists && e.Size == o.Size && e.Modified.Equal(o.Modified)
}

// WriteOptions are the arguments of [Conn.Write].
type WriteOptions struct {
	// Offset is the position at which writing starts, in both the source and the remote file.
	Offset int64
	// Content is the source data starting at Offset, if the caller has already opened it for an in-place upload. If it
	// is nil, Write opens the source itself.
	Content io.Reader
	// Exclusive tells the server to fail if the file exists.
	Exclusive bool
	// KeepMode preserves the permissions that the file had before the upload.
	KeepMode bool
	// Progress is notified of the bytes the server has received. The publisher reports completion after it has verified
	// the file.
	Progress upload.Progress
}

// Written is the result of [Conn.Write]. After an error, only Begun is valid.
type Written struct {
	// Begun is true if the server may have changed the file.
	Begun bool
	// Replaced is true if the server atomically replaced the destination with the whole content, without a temporary
	// file. This is allowed only if the upload may overwrite files.
	Replaced bool
	// Open holds the file's attributes from just before it was closed, if the protocol can report them.
	Open Entry
	// Acknowledged is true if the server confirmed every byte, not just the end of the transfer.
	Acknowledged bool
	// Appended is true if the server wrote at the end of the file, regardless of the requested offset.
	Appended bool
	// Synced is the number of bytes flushed to the server's disk. If SyncFailed is true, the remaining bytes may be
	// lost.
	Synced     int64
	SyncFailed bool
}

// ErrNotStored indicates that the server reported an error when the file was closed.
var ErrNotStored = errors.New("server failed to store the file on close")

// Overwrite specifies what [Conn.Rename] does if the new name already exists.
type Overwrite int

const (
	// OverwriteNever keeps the existing file, if the protocol can request that.
	OverwriteNever Overwrite = iota
	// OverwriteIfAppeared replaces any existing file. It is used when the target did not exist at the last check but
	// may have been created since.
	OverwriteIfAppeared
	// OverwriteExisting replaces the file, which probably exists.
	OverwriteExisting
)

// Refusal is the error returned when the server rejects an operation. It matches [io/fs.ErrNotExist] if the server
// reports that the file is missing.
type Refusal struct {
	Err error
	// Reason is the server's reply in a form that is safe to show, or "".
	Reason string
}

func (r *Refusal) Error() string { return r.Err.Error() }

// Unwrap returns the protocol's error.
func (r *Refusal) Unwrap() error { return r.Err }

func isRefusal(err error) bool {
	_, ok := errors.AsType[*Refusal](err)
	return ok
}
