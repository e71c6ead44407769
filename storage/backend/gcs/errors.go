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
	// maxErrorBody is how many bytes of an error response are read, and maxMessage how many are shown.
	maxErrorBody = 16 << 10
	maxMessage   = 300
	// statusCanceled is the status for an upload that was deleted.
	statusCanceled = 499
	// maxSkew is the error of the clock above which Google may reject a token that this machine has signed.
	maxSkew = 5 * time.Minute
)

// responseError is a response with an error status.
type responseError struct {
	status int
	// The message names the account and the permission that it lacks, which the reason does not.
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

// otherMessage returns the message of an error in XML, or the first line of one in plain text. It returns "" for
// other markup, and for a text that may quote the query or the token of the request.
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

// oneLine makes a text from a server short and printable.
func oneLine(s string) string {
	words := strings.FieldsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' })
	s = strings.Join(words, " ")
	return s[:min(len(s), maxMessage)]
}

// statusOf returns the HTTP status that has caused an error, or 0.
func statusOf(err error) int {
	if e, ok := errors.AsType[*responseError](err); ok {
		return e.status
	}
	return 0
}

// withKind returns a *storage.Error with another kind.
func withKind(err error, kind storage.Kind) error {
	e, _ := errors.AsType[*storage.Error](err)
	return &storage.Error{Op: e.Op, Name: e.Name, Kind: kind, Err: e.Err}
}

// refused returns the error for a response.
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
		return r.fail(storage.ErrDenied, fmt.Errorf("%w; correct the system clock", because(backend.ErrLapsed)))
	case e.status == http.StatusUnauthorized:
		return r.fail(storage.ErrDenied, fmt.Errorf("credentials are missing, invalid or expired: %w", e))
	case e.mentions("requester pays"):
		return r.fail(storage.ErrDenied, fmt.Errorf("%w; pass --request-payer requester to accept the charges", e))
	case strings.HasPrefix(e.reason, "cloudKms"), e.reason == "resourceIsEncryptedWithCustomerEncryptionKey":
		return r.fail(storage.ErrDenied, because(backend.ErrKeyUnusable))
	case e.status == http.StatusForbidden, e.status == http.StatusPreconditionFailed: // or a policy of the organization
		return r.fail(storage.ErrDenied, because(backend.ErrNotPermitted))
	case e.mentions("calculated crc32c"):
		return r.fail(storage.ErrCorrupt, e)
	case e.status == http.StatusNotImplemented, e.status == http.StatusMethodNotAllowed:
		return r.fail(storage.ErrUnsupported, e)
	}
	return r.fail(storage.ErrInvalid, objstore.IfForeign(e, e.status))
}

// interrupted returns the error for a request without a usable response.
func (r *request) interrupted(cause error) error {
	if kind, unsent := objstore.Unsent(cause); unsent != nil {
		return r.fail(kind, unsent)
	}
	dial, _ := errors.AsType[*net.OpError](cause)
	if r.method == http.MethodGet || (dial != nil && dial.Op == "dial") {
		return r.fail(storage.ErrUnavailable, cause)
	}
	return r.fail(storage.ErrUnknown, cause)
}
