package objstore

import (
	"net/http"

	"godwit/storage"
)

// Two fencing mechanisms prevent a node that lost its lease from overwriting a newer object. First, the context's
// precondition is checked before each mutating request. Second, if a request is delayed after that check, the server
// rejects it, because the request is conditional on the version it replaces.

// Fenced is a transport that sends a mutating request only if its context's precondition holds. It sits below all retry
// layers.
type Fenced struct{ Next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t Fenced) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		return t.Next.RoundTrip(r)
	}
	if err := storage.CheckPrecondition(r.Context()); err != nil {
		if r.Body != nil {
			_ = r.Body.Close() // RoundTrip must close the body
		}
		return nil, &WithheldError{err}
	}
	return t.Next.RoundTrip(r)
}

// WithheldError indicates that a request was not sent, or was cut short, because its precondition failed.
type WithheldError struct{ error }

func (e *WithheldError) Unwrap() error { return e.error }
