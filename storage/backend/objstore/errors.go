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

// Unsent classifies the error of a request that was stopped before it reached its server. It returns the kind and the
// cause for a [storage.Error], or "" and nil if the request may have arrived.
//
// A wrong certificate is not ErrInvalid or ErrDenied. Callers take those for the server's response, and would conclude
// behind a portal that the server lacks a feature.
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

// Printable shortens a text from a server and removes control characters, for logs.
func Printable(s string) string {
	s = strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return -1
		}
		return r
	}, s)
	return s[:min(len(s), 80)]
}

// IfForeign wraps a cause in a [backend.ForeignError] if portals respond with the status, and stores do not.
func IfForeign(cause error, status int) error {
	if status < http.StatusBadRequest || status == http.StatusNetworkAuthenticationRequired {
		return &backend.ForeignError{Status: status, Err: cause}
	}
	return cause
}

// WithPause adds to a cause the pause that the response has asked for, if any.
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
