package storage

import (
	"bytes"
	"context"
	"errors"
)

// Settle determines whether a failed conditional write actually took effect.
//
// A write may report failure although it succeeded: the response was lost, or a proxy's retry conflicted with the first
// attempt and got 412. Every body includes a unique write ID, so reading the key back reveals the outcome.
//
// Settle returns the version if the key holds our body, and ErrMismatch (ErrExists for a create) if it holds a
// different one. It returns ErrNotFound if the key is missing and old was not empty. If nothing was written, it returns
// ErrConflict wrapping the original error, and the write may be retried. ErrUnknown means that the read failed too, so
// the outcome is still unknown.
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
		// The write was not applied and may be retried.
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
