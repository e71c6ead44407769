package gcs

import (
	"cmp"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"godwit/internal/network"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
)

const (
	// maxErrorBody limits the bytes read from an error response, and maxMessage the bytes shown to the user.
	maxErrorBody = 16 << 10
	maxMessage   = 300
	// statusCanceled is the HTTP status returned for a deleted upload.
	statusCanceled = 499
	// maxSkew is the clock skew beyond which Google may reject a locally signed token.
	maxSkew = 5 * time.Minute
)

// responseError is a response with an error status.
type responseError struct {
	status int
	// reason and message come from the error response. Only message names the account and the missing permission.
	reason, message string
}

func (e *responseError) Error() string {
	return fmt.Sprintf("%s (status %d)", cmp.Or(e.message, http.StatusText(e.status)), e.status)
}

func (e *responseError) mentions(text string) bool {
	return strings.Contains(strings.ToLower(e.reason+" "+e.message), text)
}

func parseError(status int, body []byte) *responseError {
	var doc struct {
		Error struct {
			Message string
			Errors  []struct{ Reason string }
		}
	}
	if json.Unmarshal(body, &doc) != nil && doc.Error.Message == "" {
		doc.Error.Message = otherMessage(body)
	}
	e := &responseError{status: status, message: oneLine(doc.Error.Message)}
	if len(doc.Error.Errors) > 0 {
		e.reason = doc.Error.Errors[0].Reason
	}
	return e
}

// otherMessage returns the message of an XML error, or the first line of a plain text error. It returns "" for other
// markup and for text that may contain the request's query or token.
func otherMessage(body []byte) string {
	var doc struct{ Message string }
	if xml.Unmarshal(body, &doc) != nil {
		doc.Message, _, _ = strings.Cut(strings.TrimSpace(string(body)), "\n")
	}
	if strings.ContainsAny(doc.Message, "<{?=") || strings.Contains(doc.Message, "Bearer") {
		return ""
	}
	return doc.Message
}

// oneLine reduces a server message to one short line of printable ASCII.
func oneLine(s string) string {
	words := strings.FieldsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' })
	s = strings.Join(words, " ")
	return s[:min(len(s), maxMessage)]
}

// statusOf returns the HTTP status that caused err, or 0.
func statusOf(err error) int {
	if e, ok := errors.AsType[*responseError](err); ok {
		return e.status
	}
	return 0
}

// withKind returns a copy of the *storage.Error in err with its kind replaced.
func withKind(err error, kind storage.Kind) error {
	e, _ := errors.AsType[*storage.Error](err)
	return &storage.Error{Op: e.Op, Name: e.Name, Kind: kind, Err: e.Err}
}

// refused converts an error response to a *storage.Error.
func (r *request) refused(e *responseError, header http.Header) error {
	because := func(cause error) error { return fmt.Errorf("%w: %w", cause, e) }
	switch {
	case e.status == http.StatusNotFound && strings.HasPrefix(e.message, "The specified bucket"):
		return r.fail(storage.ErrNotFound, backend.ErrNoBucket)
	case e.status == http.StatusNotFound:
		return r.fail(storage.ErrNotFound, e)
	case e.status == http.StatusPreconditionFailed && (e.reason == "" || strings.HasPrefix(e.reason, "condition") || e.mentions("precondition")):
		if r.query.Get(ifGeneration) == noGeneration {
			return r.fail(storage.ErrExists, nil)
		}
		return r.fail(storage.ErrMismatch, e)
	case e.status == http.StatusTooManyRequests, strings.HasSuffix(strings.ToLower(e.reason), "ratelimitexceeded"):
		return r.fail(storage.ErrUnavailable, objstore.WithPause(because(backend.ErrBusy), e.status, header))
	case network.IsTemporaryStatus(e.status), e.status == http.StatusConflict, e.status == http.StatusGone:
		return r.interrupted(objstore.WithPause(because(backend.ErrBusy), e.status, header))
	case e.status == http.StatusUnauthorized && r.sentToken != "" && objstore.ClockDiffers(header, maxSkew):
		return r.fail(storage.ErrDenied, fmt.Errorf("%w; correct the system clock", because(backend.ErrWrongClock)))
	case e.status == http.StatusUnauthorized:
		return r.fail(storage.ErrDenied, fmt.Errorf("credentials are missing, invalid or expired: %w", e))
	case e.mentions("requester pays"):
		return r.fail(storage.ErrDenied, fmt.Errorf("%w; pass --request-payer requester to accept the charges", e))
	case strings.HasPrefix(e.reason, "cloudKms"), e.reason == "resourceIsEncryptedWithCustomerEncryptionKey":
		return r.fail(storage.ErrDenied, because(backend.ErrKeyUnusable))
	case e.status == http.StatusForbidden, e.status == http.StatusPreconditionFailed: // a 412 here is an organization policy violation
		return r.fail(storage.ErrDenied, because(backend.ErrNotPermitted))
	case e.mentions("calculated crc32c"):
		return r.fail(storage.ErrCorrupt, e)
	case e.status == http.StatusNotImplemented, e.status == http.StatusMethodNotAllowed:
		return r.fail(storage.ErrUnsupported, e)
	}
	return r.fail(storage.ErrInvalid, objstore.IfForeign(e, e.status))
}

// interrupted returns the error for a request that got no usable response.
func (r *request) interrupted(cause error) error {
	if kind, unsent := objstore.Unsent(cause); unsent != nil {
		return r.fail(kind, unsent)
	}
	dial, _ := errors.AsType[*net.OpError](cause)
	neverSent := dial != nil && dial.Op == "dial"
	if r.method == http.MethodGet || neverSent {
		return r.fail(storage.ErrUnavailable, cause)
	}
	return r.fail(storage.ErrUnknown, cause)
}
