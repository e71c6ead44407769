package network

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Quota reset values at or above these thresholds are Unix times, in seconds or milliseconds.
const (
	leastUnixSeconds = 1e9
	leastUnixMillis  = 1e12
)

// quotaHeaders lists the header names that servers use for the remaining request quota and its reset time.
var quotaHeaders = []struct{ remaining, reset string }{
	{"Ratelimit-Remaining", "Ratelimit-Reset"},
	{"X-Ratelimit-Remaining", "X-Ratelimit-Reset"},
	{"X-Ratelimit-Remaining", "X-Ratelimit-Reset-After"},
	{"X-Rate-Limit-Remaining", "X-Rate-Limit-Reset"},
}

// RetryAfter returns how long a response asks the client to wait, capped at the given maximum. It uses the Retry-After
// header, or else the time until the exhausted rate limits reset. It returns 0 if the value is invalid.
func RetryAfter(status int, h http.Header, now time.Time, most time.Duration) time.Duration {
	value := strings.TrimSpace(h.Get("Retry-After"))
	seconds, isNumber := parseDecimal(value)
	if !isNumber {
		seconds = secondsUntil(value, h, now)
	}
	if seconds <= 0 {
		seconds = quotaReset(status, h, now)
	}
	return clampSeconds(seconds, most)
}

// hostPause returns how long all requests to the host should pause after a response. Retry-After is used only for a 403
// or a temporary error status; otherwise it applies only to the requested resource.
func hostPause(status int, h http.Header, now time.Time) time.Duration {
	if status == http.StatusForbidden || (status >= http.StatusBadRequest && IsTemporaryStatus(status)) {
		return RetryAfter(status, h, now, maxRetryAfter)
	}
	age, _ := parseDecimal(h.Get("Age")) // a cached response has an outdated quota
	return clampSeconds(quotaReset(status, h, now)-age, maxRetryAfter)
}

// quotaReset returns the seconds until all exhausted quotas reset. Besides quotaHeaders, it parses both forms of
// draft-ietf-httpapi-ratelimit-headers: `RateLimit: "api";r=0;t=55` and `RateLimit: remaining=0, reset=55`.
func quotaReset(status int, h http.Header, now time.Time) (seconds float64) {
	refused := status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable
	add := func(remaining, reset string) {
		if left, known := parseDecimal(remaining); left < 1 && (known || refused) {
			seconds = max(seconds, secondsUntil(reset, h, now))
		}
	}
	for _, names := range quotaHeaders {
		add(h.Get(names.remaining), h.Get(names.reset))
	}
	list := strings.Join(h.Values("Ratelimit"), ",")
	add(parameter(list, "remaining="), parameter(list, "reset="))
	for quota := range strings.SplitSeq(list, ",") {
		add(parameter(quota, "r="), parameter(quota, "t="))
	}
	return seconds
}

// parameter returns the text after prefix in the first list item that starts with it, or "".
func parameter(list, prefix string) string {
	for item := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' || r == ';' }) {
		if value, ok := strings.CutPrefix(strings.TrimSpace(item), prefix); ok {
			return value
		}
	}
	return ""
}

// secondsUntil parses value as a number of seconds, a Unix time or a date, and returns the delay in seconds, or 0 if
// value is invalid. Absolute times are compared with the Date header, if present, to avoid errors from clock skew.
func secondsUntil(value string, h http.Header, now time.Time) float64 {
	n, isNumber := parseDecimal(value)
	if value == "" || (isNumber && n < leastUnixSeconds) {
		return n
	}
	now = cmp.Or(parseDate(h.Get("Date")), now)
	switch {
	case !isNumber:
		return max(parseDate(value).Sub(now).Seconds(), 0)
	case n >= leastUnixMillis:
		n /= 1000
	}
	return n - float64(now.Unix())
}

// parseDate returns the zero time for an invalid date.
func parseDate(value string) time.Time {
	date, err := http.ParseTime(value)
	if err != nil {
		date, _ = time.Parse(time.RFC3339, value)
	}
	return date
}

// parseDecimal parses digits with an optional fraction.
func parseDecimal(s string) (float64, bool) {
	if s == "" || strings.Trim(s, "0123456789.") != "" {
		return 0, false
	}
	n, err := strconv.ParseFloat(s, 64)
	if err != nil {
		return 0, false
	}
	return n, true
}

func clampSeconds(seconds float64, most time.Duration) time.Duration {
	return time.Duration(min(max(seconds, 0), most.Seconds()) * float64(time.Second))
}
