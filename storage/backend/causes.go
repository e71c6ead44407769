package backend

import (
	"errors"
	"time"

	"godwit/storage"
)

// Kinds of errors that only a [PartWriter] has, besides those of package storage.
const (
	// ErrNoUpload means that the upload does not exist, or no longer exists.
	ErrNoUpload storage.Kind = "no such upload"
	// ErrPartLost means that an expected part is missing or has different content.
	ErrPartLost storage.Kind = "part lost"
)

// Causes of storage.ErrInvalid in a file system.
var (
	// ErrOutside means that the name is not in an allowed folder.
	ErrOutside = errors.New("path is outside the allowed folders")
	// ErrLinkOutside means that the name is in an allowed folder, but a link in its path leads out of it.
	ErrLinkOutside = errors.New("symlink points outside the allowed folder")
	// ErrNotFile means that the name belongs to a folder, a pipe or a device.
	ErrNotFile = errors.New("not a regular file")
)

// ErrPathTaken is a cause of storage.ErrInvalid on an S3 server that stores objects as files: the name is
// that of a folder, or one of its folders is an object.
var ErrPathTaken = errors.New("path conflicts with an existing file or folder")

// ErrBeyondEnd is a cause of storage.ErrInvalid: a read begins after the end of the file.
var ErrBeyondEnd = errors.New("offset is past the end of the file")

// ErrUnfinished is a cause of storage.ErrInvalid: the file stands for a copy that another program has not finished.
var ErrUnfinished = errors.New("blob is the target of an unfinished copy")

// ErrNotPermitted is a cause of storage.ErrDenied: the credentials are valid but lack a permission. S3
// also reports it for missing objects to callers that may not list their bucket.
var ErrNotPermitted = errors.New("operation not permitted with these credentials")

// ErrLapsed is a cause of storage.ErrDenied: the credentials have expired, their source has stopped working, or the
// clock is wrong.
var ErrLapsed = errors.New("credentials expired")

// ErrMaybeLapsed is a cause of storage.ErrDenied. It takes the place of [ErrLapsed] if the same error may mean wrong
// credentials, and this process has not seen them work.
var ErrMaybeLapsed = errors.New("credentials are invalid or expired")

// Causes of storage.ErrDenied that concern one object, whatever the credentials.
var (
	// ErrArchived means that the object must be restored before it can be read.
	ErrArchived = errors.New("object is archived")
	// ErrKeyUnusable means that the encryption key of the object is disabled or deleted.
	ErrKeyUnusable = errors.New("encryption key is not usable")
)

// ErrBusy is a cause of temporary errors: the server has responded, but cannot serve the request now.
var ErrBusy = errors.New("server is busy")

// ErrNoBucket is a cause of storage.ErrNotFound: the server reports that the whole bucket is missing.
var ErrNoBucket = errors.New("bucket does not exist")

// PartLimitError is a cause of storage.ErrInvalid: the server accepts fewer parts than the [Limits] said.
type PartLimitError struct {
	MaxParts int
	Err      error
}

func (e *PartLimitError) Error() string { return e.Err.Error() }

func (e *PartLimitError) Unwrap() error { return e.Err }

// ForeignError is a cause of storage.ErrInvalid: a response with this HTTP status is not one of the store. Either the
// endpoint is wrong, or a portal has responded.
type ForeignError struct {
	Status int
	Err    error
}

func (e *ForeignError) Error() string { return e.Err.Error() }

func (e *ForeignError) Unwrap() error { return e.Err }

// PauseError is a cause of storage.ErrUnavailable and storage.ErrUnknown: a response with this HTTP
// status has asked for a pause.
type PauseError struct {
	Status     int
	RetryAfter time.Duration
	Err        error
}

func (e *PauseError) Error() string { return e.Err.Error() }

func (e *PauseError) Unwrap() error { return e.Err }
