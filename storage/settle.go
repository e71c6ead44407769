package storage

import (
	"bytes"
	"context"
	"errors"
)

// Settle turns the outcome of a conditional write into a definite one.
//
// A write may report failure although it happened: the response was lost, or a retry inside a proxy
// conflicted with our own first attempt and got 412. Every body carries a write id and is therefore
// unique, so reading the key back shows whether the write succeeded.
//
// Settle returns the version if the key holds our body, and ErrMismatch (ErrExists for a create) if
// it holds a different body. It returns ErrNotFound if the key is missing and old was not empty. If
// nothing has been written yet, it returns the original error, and the write may be retried.
// ErrUnknown means that the read failed too, so the outcome is still unknown.
func Settle(ctx context.Context, rs RecordStore, key string, body []byte, old Version, err error) (Version, error) {
	switch kind := KindOf(err); kind {
	case ErrExists, ErrMismatch, ErrConflict, ErrUnknown:
	default:
		return "", err
	}
	rec, readErr := rs.Get(ctx, key)
	switch {
	case readErr == nil && bytes.Equal(rec.Body, body):
		return rec.Version, nil
	case readErr == nil && old != "" && rec.Version == old:
		// The write was not executed: it may be repeated.
		return "", &Error{Op: "settle", Name: key, Kind: ErrConflict, Err: err}
	case readErr == nil && old == "":
		return "", &Error{Op: "settle", Name: key, Kind: ErrExists, Err: err}
	case readErr == nil:
		return "", &Error{Op: "settle", Name: key, Kind: ErrMismatch, Err: err}
	case errors.Is(readErr, ErrNotFound) && old == "":
		return "", &Error{Op: "settle", Name: key, Kind: ErrConflict, Err: err}
	case errors.Is(readErr, ErrNotFound):
		return "", readErr
	default:
		return "", &Error{Op: "settle", Name: key, Kind: ErrUnknown, Err: readErr}
	}
}
