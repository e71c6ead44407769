package fileserver

import (
	"errors"
	"io"

	"godwit/storage/backend/upload"
)

// Conn is what a protocol supplies to the [Publisher]: the operations on the server of one upload.
// It connects when it is first used, and applies its own timeouts. Its methods are called by one
// goroutine.
type Conn interface {
	// Names returns the names of the destination and of the file that is being written, in the form
	// that the operations take. They are equal if there is no temporary file.
	Names() (destination, partial string)
	// Traits describes the server. It is called only after an operation.
	Traits() Traits

	// Lookup describes a name. It is no error if the server refuses to.
	Lookup(name string) (Entry, error)
	// Read reads a file, starting at the offset from. At most one byte beyond the offset to is
	// read. Read and the reader return a [Refusal] if the server does not allow reading. The end of
	// the file counts only if the reader is then closed without an error.
	Read(name string, from, to int64) (io.ReadCloser, error)
	// Write writes the content of the upload to a file, and closes the file. At offset 0 it creates
	// or truncates the file, and creates missing folders. At the end of the content it only does
	// what is left to make the file durable. It calls [upload.MayChange] just before it begins.
	//
	// The error is a [Refusal] if the server does not open the file, a result of [StartOver] if the
	// server cannot resume, and [ErrNotStored] if it fails to close the file.
	Write(name string, opts WriteOptions) (Written, error)
	// SetAttributes gives a written file the modification time and the permissions that it is to
	// have, as far as the server allows. own describes that file, and replaced the file whose place
	// it takes.
	SetAttributes(name string, own, replaced Entry) error
	// Rename renames a file. After a [Refusal] the publisher looks for the cause and for another way.
	Rename(from, to string, overwrite Overwrite) error
	// Remove removes a file.
	Remove(name string) error

	// Explain returns the failure that users see for an error of an operation or of the publisher.
	Explain(err error) *upload.Failure
	// Close releases the connection. outcome is the error with which the work on it has ended.
	Close(outcome error)
}

// Traits are the differences between servers that the publisher must know.
type Traits struct {
	Resume Resume
	// Syncs means that the server can flush a file to its disk. It then has a real file system, in
	// which the bytes after a matching prefix can be overwritten.
	Syncs bool
	// Conforms means that the server is known to follow its protocol: a rename never replaces a
	// file unasked, and a resumed file keeps its earlier bytes.
	Conforms bool
	// CreatesExclusively means that the protocol has [WriteOptions.Exclusive].
	CreatesExclusively bool
	// Overwrites means that Rename can always replace a file, so that none is ever moved aside.
	Overwrites bool
	// VagueRefusals means that the server gives the same reply for a missing and for a protected file.
	VagueRefusals bool
	// ZeroMayBeUnknown means that a size that the server omits is reported as 0.
	ZeroMayBeUnknown bool
	// ReadUnsized means that a file without a size is always read back. Otherwise the server's
	// confirmation is enough for a file that was written in one go.
	ReadUnsized bool
}

// Resume says how the offset is found at which an interrupted upload continues.
type Resume int

const (
	// ResumeNever is for a protocol that cannot append. Only a complete file is kept.
	ResumeNever Resume = iota
	// ResumeAtSize continues at the size that the server reports, unless the last bytes differ from
	// the source.
	ResumeAtSize
	// ResumeVerified continues after the bytes that were synced, or that are read back and equal the
	// source. After a power failure a file can have its full size and zeros in it.
	ResumeVerified
)

// Entry is what a server says about a name. If neither Exists nor Missing is set, the server
// refuses to say.
type Entry struct {
	Exists, Missing bool
	// Dir means that the name exists and is a folder.
	Dir bool
	// File counts only if the name exists. Where it has a modification time, that time can stand in
	// for reading back a file that the upload has renamed.
	File
}

func (e Entry) unknown() bool { return !e.Exists && !e.Missing }

func (e Entry) isSameAs(o *Entry) bool {
	return e.Exists == o.Exists && e.Size == o.Size && e.Modified.Equal(o.Modified)
}

// WriteOptions are the arguments of [Conn.Write].
type WriteOptions struct {
	// Offset is where writing begins, both in the content and in the file.
	Offset int64
	// Content is the content of an in-place upload from Offset on, if the publisher has opened it
	// already. If it is nil, Write opens the content.
	Content io.Reader
	// Exclusive asks the server to refuse a file that exists.
	Exclusive bool
	// KeepMode means that the file has permissions from before the upload, which it keeps.
	KeepMode bool
	// Progress receives the bytes that the server has. The publisher reports the complete file,
	// once it has checked it.
	Progress upload.Progress
}

// Written is the result of [Conn.Write]. After an error only Begun counts.
type Written struct {
	// Begun means that the server may have changed the file.
	Begun bool
	// Replaced means that the server has put the whole content in place of the destination in one step,
	// so that there is no temporary file. It requires that the upload may replace a file.
	Replaced bool
	// Open describes the file just before it was closed, if the protocol can.
	Open Entry
	// Acknowledged means that the server has confirmed each byte, not just the end of the transfer.
	Acknowledged bool
	// Appended means that the server has written at the end of the file, wherever that was.
	Appended bool
	// Synced is how many bytes are on the server's disk. SyncFailed means that it may have lost the
	// others.
	Synced     int64
	SyncFailed bool
}

// ErrNotStored means that the server has reported a failure when a file was closed.
var ErrNotStored = errors.New("server failed to store the file on close")

// Overwrite says what [Conn.Rename] does with a file that has the new name.
type Overwrite int

const (
	// OverwriteNever keeps the file, as far as the protocol can ask for that.
	OverwriteNever Overwrite = iota
	// OverwriteIfAppeared replaces the file. There was none a moment ago.
	OverwriteIfAppeared
	// OverwriteExisting replaces the file, which probably exists.
	OverwriteExisting
)

// Refusal is the error of an operation that the server has declined to execute. It matches
// [io/fs.ErrNotExist] if the server says that the file is missing.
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
