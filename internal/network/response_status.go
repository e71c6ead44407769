package network

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"godwit/transfer/errcode"
)

// IsRedirect reports whether a status redirects to another URL (RFC 9110, section 15.4).
func IsRedirect(status int) bool {
	switch status {
	case http.StatusMovedPermanently, http.StatusFound, http.StatusSeeOther,
		http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
		return true
	}
	return false
}

// IsTemporaryStatus reports whether an error status may be temporary.
func IsTemporaryStatus(status int) bool {
	switch status {
	case http.StatusAccepted, http.StatusRequestTimeout, http.StatusMisdirectedRequest, http.StatusTooEarly, http.StatusTooManyRequests:
		return true
	case http.StatusNotImplemented, http.StatusHTTPVersionNotSupported, http.StatusNotExtended, http.StatusNetworkAuthenticationRequired:
		return false
	}
	return status/100 == 5
}

// maxRetryAfter is the longest delay that a server may request.
const maxRetryAfter = time.Hour

// StatusError returns the error for an HTTP response whose status indicates that it has no usable content.
func StatusError(status int, h http.Header, now time.Time) *errcode.Error {
	e := &errcode.Error{Code: errcode.Status, Status: status, Message: StatusText(status)}
	if status == http.StatusAccepted {
		e.Message = "server responded with 202 Accepted: content is not ready yet"
	}
	if what := unsupportedDigest(h.Values("Www-Authenticate")); status == http.StatusUnauthorized && what != "" {
		e.Message += ": it requires authentication with " + what + ", which godwit does not support"
	}
	wait := RetryAfter(status, h, now, maxRetryAfter)
	if IsTemporaryStatus(status) || (status == http.StatusForbidden && wait > 0) {
		e.Code = errcode.StatusRetry
		e.RetryAfter = wait
	}
	return e
}

// StatusText describes the status of a response.
func StatusText(status int) string {
	return strings.TrimSpace(fmt.Sprintf("server responded with %d %s", status, http.StatusText(status)))
}

// ParseNumber parses a non-negative decimal number without a sign. It rejects the maximum int64, so that
// adding 1 never overflows.
func ParseNumber(s string) (int64, bool) {
	if s == "" || strings.Trim(s, "0123456789") != "" {
		return 0, false
	}
	n, err := strconv.ParseInt(s, 10, 64)
	return n, err == nil && n < 1<<63-1
}
