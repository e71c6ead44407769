package storage

import (
	"errors"
	"fmt"
)

// Kind classifies an error independently of the store. Each Kind is itself an error, for use with errors.Is.
type Kind string

func (k Kind) Error() string { return string(k) }

// Error kinds. Each [RecordStore] method documents the kinds that it returns. Folder and S3 errors wrap them.
const (
	// ErrNotFound means that the key or object definitely does not exist.
	ErrNotFound Kind = "not found"
	// ErrExists means that a create-if-absent write failed because the key or object exists. The
	// existing content may be the caller's own earlier write; see Settle.
	ErrExists Kind = "already exists"
	// ErrMismatch means that the given version is not the current one (HTTP 412).
	ErrMismatch Kind = "version mismatch"
	// ErrConflict means that writes were concurrent and the store does not report which one won
	// (HTTP 409).
	ErrConflict Kind = "conflicting operation"
	// ErrUnknown means that the write may or may not have happened, for example after a timeout, a
	// broken connection, or a 5xx response to a request that was sent.
	ErrUnknown Kind = "outcome unknown"
	// ErrUnavailable means that a read failed, or that a write was refused before it began (503
	// SlowDown, connection refused). The call can be retried later.
	ErrUnavailable Kind = "store unavailable"
	// ErrDenied means that the credentials were refused or lack a permission.
	ErrDenied Kind = "access denied"
	// ErrFull means that no space or quota is left.
	ErrFull Kind = "no space left"
	// ErrCorrupt means that the bytes read back differ from the bytes written.
	ErrCorrupt Kind = "corrupt"
	// ErrInvalid means that the store does not accept the name, key or size.
	ErrInvalid Kind = "invalid"
	// ErrNotFolder means that a parent element of the name exists but is not a folder.
	ErrNotFolder Kind = "not a folder"
	// ErrGone means that the store itself was removed while it was in use.
	ErrGone Kind = "store removed"
	// ErrUnsupported means that the store does not support the operation.
	ErrUnsupported Kind = "not supported"
)

// Error is the error type returned by all stores.
type Error struct {
	// Op is the operation, for example "create" or "put part".
	Op string
	// Name is the affected key or object. It never contains a secret.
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

// Is reports whether target is the kind of e.
func (e *Error) Is(target error) bool { return target == error(e.Kind) }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// KindOf returns the kind of err, or "" if err is not a storage error.
func KindOf(err error) Kind {
	if e, ok := errors.AsType[*Error](err); ok {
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
