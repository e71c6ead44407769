package storage

import (
	"errors"
	"fmt"
)

// Kind classifies what went wrong, independent of the store. Each kind is an
// error itself, to be used with errors.Is.
type Kind string

func (k Kind) Error() string { return string(k) }

// Kinds of errors. The methods of [RecordStore] and [ObjectStore] name those that they return.
const (
	// ErrNotFound means that the key or object definitely does not exist.
	ErrNotFound Kind = "not found"
	// ErrExists means that a create-if-absent write failed because the key or object exists. The
	// existing content may be the caller's own earlier write; see Settle.
	ErrExists Kind = "already exists"
	// ErrMismatch: the version given is not the current one (HTTP 412).
	ErrMismatch Kind = "version mismatch"
	// ErrConflict means that writes were concurrent and the store does not report which one won
	// (HTTP 409).
	ErrConflict Kind = "conflicting operation"
	// ErrUnknown: the write may or may not have happened (timeout, broken
	// connection, 5xx after the request was sent).
	ErrUnknown Kind = "outcome unknown"
	// ErrUnavailable: a read failed, or a write was refused before it began
	// (503 SlowDown, connection refused). Try again later.
	ErrUnavailable Kind = "store unavailable"
	// ErrDenied: credentials or permissions.
	ErrDenied Kind = "access denied"
	// ErrFull: no space or quota left.
	ErrFull Kind = "no space left"
	// ErrNoUpload: the upload does not exist, or no longer exists.
	ErrNoUpload Kind = "no such upload"
	// ErrPartLost: a part that should be there is missing or differs.
	ErrPartLost Kind = "part lost"
	// ErrCorrupt: bytes read back are not the bytes written.
	ErrCorrupt Kind = "corrupt"
	// ErrInvalid: the name, key or size is not acceptable to this store.
	ErrInvalid Kind = "invalid"
	// ErrNotFolder: a part of the name is not a folder, so that nothing can be below it.
	ErrNotFolder Kind = "not a folder"
	// ErrGone: the store itself was removed while it was in use.
	ErrGone Kind = "store removed"
	// ErrUnsupported: this store cannot do that.
	ErrUnsupported Kind = "not supported"
)

// Causes of ErrInvalid in a file system.
var (
	// ErrOutside: the name, or a link in its path, leads out of the allowed folders.
	ErrOutside = errors.New("outside of every allowed folder")
	// ErrNotFile: the name belongs to a folder, a pipe or a device.
	ErrNotFile = errors.New("not a regular file")
)

// ErrNotPermitted is a cause of ErrDenied: the credentials are valid but lack a permission. S3
// also reports it for missing objects to callers that may not list their bucket.
var ErrNotPermitted = errors.New("these credentials may not do that")

// ErrNoBucket is a cause of ErrNotFound: the server reports that the whole bucket is missing.
var ErrNoBucket = errors.New("the bucket does not exist")

// Error is how every store reports a failure.
type Error struct {
	// Op is the operation, for example "create" or "put part".
	Op string
	// Name is the key or object concerned; it never holds a secret.
	Name string
	Kind Kind
	// Err is the cause, or nil.
	Err error
}

func (e *Error) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("%s %s: %s", e.Op, e.Name, e.Kind)
	}
	return fmt.Sprintf("%s %s: %s: %v", e.Op, e.Name, e.Kind, e.Err)
}

// Unwrap lets errors.Is find both the kind and the cause.
func (e *Error) Unwrap() []error { return []error{e.Kind, e.Err} }

// KindOf returns the kind of err, or "" when err is no storage error.
func KindOf(err error) Kind {
	var e *Error
	if errors.As(err, &e) {
		return e.Kind
	}
	return ""
}

// IsLost reports whether a conditional write failed because the record has changed or is gone.
func IsLost(err error) bool {
	switch KindOf(err) {
	case ErrMismatch, ErrExists, ErrNotFound, ErrGone:
		return true
	}
	return false
}
