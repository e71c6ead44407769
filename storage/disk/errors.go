package disk

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"syscall"

	"godwit/storage"
)

// Error converts err to a *[storage.Error] whose kind is determined by [KindOf]. If err is already a storage error with
// the same operation and name, it is returned unchanged.
func Error(op, name string, fallback storage.Kind, err error) error {
	if e, ok := errors.AsType[*storage.Error](err); ok && e.Op == op && e.Name == name {
		return e
	}
	if isFromDamagedDisk(name, err) {
		return &storage.Error{Op: op, Name: name, Kind: storage.ErrDenied, Err: damagedError{}}
	}
	return &storage.Error{Op: op, Name: name, Kind: KindOf(err, fallback), Err: err}
}

// damagedError is reported in place of the system error when [NeedsFsck] detects a damaged file system.
type damagedError struct{}

func (damagedError) Error() string {
	return "file system is damaged and has become read-only; unmount it, run fsck, and try again"
}

func (damagedError) Is(target error) bool { return target == syscall.EROFS }

// isFromDamagedDisk reports whether err was caused by a damaged file system. name is a path or a record key.
func isFromDamagedDisk(name string, err error) bool {
	if !errors.Is(err, syscall.EROFS) && !errors.Is(err, syscall.EIO) {
		return false
	}
	if call, ok := errors.AsType[*fs.PathError](err); ok && !filepath.IsAbs(name) {
		name = call.Path
	}
	return filepath.IsAbs(name) && NeedsFsck(name)
}

// Invalid returns a storage.ErrInvalid error with the given reason.
func Invalid(op, name, reason string) error {
	return &storage.Error{Op: op, Name: name, Kind: storage.ErrInvalid, Err: errors.New(reason)}
}

// KindOf returns the kind of a *[storage.Error] or system error. For any other error, it returns fallback.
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
