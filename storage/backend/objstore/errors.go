package objstore

import (
	"errors"
	"net/http"
	"strings"
	"time"

	"godwit/internal/network"
	"godwit/storage"
	"godwit/storage/backend"
)

// Invalid returns the error for a request that cannot be sent.
func Invalid(op, name, why string) error {
	return &storage.Error{Op: op, Name: name, Kind: storage.ErrInvalid, Err: errors.New(why)}
}

// Unsent classifies the error from a request that never reached the server. It returns the kind and cause for a
// [storage.Error], or "" and nil if the request may have arrived.
//
// A certificate error is not classified as ErrInvalid or ErrDenied. Callers treat those as responses from the server,
// so behind a captive portal they would wrongly conclude that the server lacks a feature.
func Unsent(err error) (storage.Kind, error) {
	if withheld, ok := errors.AsType[*WithheldError](err); ok {
		return storage.ErrUnavailable, withheld
	}
	if refusal := network.Refusal(err); refusal != nil {
		return storage.ErrDenied, refusal
	}
	if unproved := network.TLSError(err, "the server"); unproved != nil {
		return storage.ErrUnavailable, unproved
	}
	return "", nil
}

// Printable sanitizes text from a server for logging. It keeps only printable ASCII and truncates the result.
func Printable(s string) string {
	s = strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return -1
		}
		return r
	}, s)
	return s[:min(len(s), 80)]
}

// IfForeign wraps cause in a [backend.ForeignError] if status is typical of a captive portal rather than an object
// store.
func IfForeign(cause error, status int) error {
	if status < http.StatusBadRequest || status == http.StatusNetworkAuthenticationRequired {
		return &backend.ForeignError{Status: status, Err: cause}
	}
	return cause
}

// WithPause wraps cause in a [backend.PauseError] if the response asks the client to wait before retrying.
func WithPause(cause error, status int, header http.Header) error {
	if status != http.StatusTooManyRequests && status != http.StatusServiceUnavailable {
		return cause
	}
	wait := network.StatusError(status, header, time.Now()).RetryAfter
	if wait <= 0 {
		return cause
	}
	return &backend.PauseError{Status: status, RetryAfter: wait, Err: cause}
}
