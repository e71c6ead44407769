package disk

import (
	"context"
	"errors"
	"io/fs"
	"syscall"

	"godwit/storage"
)

// Error converts err to a *[storage.Error] of the kind that [KindOf] returns. An error that has
// this operation and name already is returned unchanged.
func Error(op, name string, fallback storage.Kind, err error) error {
	if e, ok := errors.AsType[*storage.Error](err); ok && e.Op == op && e.Name == name {
		return e
	}
	return &storage.Error{Op: op, Name: name, Kind: KindOf(err, fallback), Err: err}
}

// Invalid returns a storage.ErrInvalid with a reason.
func Invalid(op, name, reason string) error {
	return &storage.Error{Op: op, Name: name, Kind: storage.ErrInvalid, Err: errors.New(reason)}
}

// KindOf returns the kind of a *[storage.Error] or of a system error, and fallback for all others.
func KindOf(err error, fallback storage.Kind) storage.Kind {
	if kind := storage.KindOf(err); kind != "" {
		return kind
	}
	switch {
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return fallback
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return storage.ErrFull
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return storage.ErrDenied
	case errors.Is(err, fs.ErrNotExist):
		return storage.ErrNotFound
	case errors.Is(err, syscall.ENOTDIR):
		return storage.ErrNotFolder
	case errors.Is(err, syscall.ENAMETOOLONG), errors.Is(err, syscall.EISDIR), errors.Is(err, syscall.ELOOP), errors.Is(err, syscall.EFBIG):
		return storage.ErrInvalid
	}
	return fallback
}
