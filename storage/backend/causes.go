package backend

import (
	"errors"
	"time"

	"godwit/storage"
)

// Error kinds specific to [PartWriter], in addition to those in package storage.
const (
	// ErrNoUpload indicates that the upload does not exist.
	ErrNoUpload storage.Kind = "no such upload"
	// ErrPartLost indicates that an expected part is missing or has different content.
	ErrPartLost storage.Kind = "part lost"
)

// Causes of storage.ErrInvalid in a file system.
var (
	// ErrOutside indicates that the path is not in an allowed folder.
	ErrOutside = errors.New("path is outside the allowed folders")
	// ErrLinkOutside indicates that the path is in an allowed folder, but contains a symlink that points outside it.
	ErrLinkOutside = errors.New("symlink points outside the allowed folder")
	// ErrNotFile indicates that the path refers to a folder, pipe or device.
	ErrNotFile = errors.New("not a regular file")
)

// ErrPathTaken is a cause of storage.ErrInvalid on S3 servers that store objects as files: the key refers to an
// existing folder, or one of its parents is an object.
var ErrPathTaken = errors.New("path conflicts with an existing file or folder")

// ErrBeyondEnd is a cause of storage.ErrInvalid: a read begins after the end of the file.
var ErrBeyondEnd = errors.New("offset is past the end of the file")

// ErrUnfinished is a cause of storage.ErrInvalid: the file is the target of another program's unfinished copy.
var ErrUnfinished = errors.New("blob is the target of an unfinished copy")

// ErrNotPermitted is a cause of storage.ErrDenied: the credentials are valid but lack a permission. S3
// also reports it for missing objects to callers that may not list their bucket.
var ErrNotPermitted = errors.New("operation not permitted with these credentials")

// ErrLapsed is a cause of storage.ErrDenied: the credentials have expired, or their source has stopped working.
var ErrLapsed = errors.New("credentials expired")

// ErrWrongClock is a cause of storage.ErrDenied: this machine's clock differs too much from the server's.
var ErrWrongClock = errors.New("system clock is wrong")

// ErrMaybeLapsed is a cause of storage.ErrDenied. It is used instead of [ErrLapsed] when the credentials may be either
// expired or wrong, because the error is ambiguous and this process has never used them successfully.
var ErrMaybeLapsed = errors.New("credentials are invalid or expired")

// Causes of storage.ErrDenied that are specific to one object and independent of the credentials.
var (
	// ErrArchived indicates that the object must be restored before it can be read.
	ErrArchived = errors.New("object is archived")
	// ErrKeyUnusable indicates that the object's encryption key is disabled or deleted.
	ErrKeyUnusable = errors.New("encryption key is not usable")
)

// ErrBusy is a cause of temporary errors: the server responded, but cannot currently serve the request.
var ErrBusy = errors.New("server is busy")

// ErrNoBucket is a cause of storage.ErrNotFound: the server reports that the whole bucket is missing.
var ErrNoBucket = errors.New("bucket does not exist")

// PartLimitError is a cause of storage.ErrInvalid: the server accepts fewer parts than [Limits] reported.
type PartLimitError struct {
	MaxParts int
	Err      error
}

func (e *PartLimitError) Error() string { return e.Err.Error() }

func (e *PartLimitError) Unwrap() error { return e.Err }

// ForeignError is a cause of storage.ErrInvalid: the HTTP response did not come from the object store. Either the
// endpoint is wrong, or a captive portal responded.
type ForeignError struct {
	Status int
	Err    error
}

func (e *ForeignError) Error() string { return e.Err.Error() }

func (e *ForeignError) Unwrap() error { return e.Err }

// PauseError is a cause of storage.ErrUnavailable and storage.ErrUnknown: the server's HTTP response told the client to
// back off.
type PauseError struct {
	Status     int
	RetryAfter time.Duration
	Err        error
}

func (e *PauseError) Error() string { return e.Err.Error() }

func (e *PauseError) Unwrap() error { return e.Err }
