package network

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// A reset of a quota from these values on is a Unix time, in seconds or in milliseconds.
const (
	leastUnixSeconds = 1e9
	leastUnixMillis  = 1e12
)

// quotaHeaders has the spellings of the headers for the requests that remain, and for the renewal of the quota.
var quotaHeaders = []struct{ remaining, reset string }{
	{"Ratelimit-Remaining", "Ratelimit-Reset"},
	{"X-Ratelimit-Remaining", "X-Ratelimit-Reset"},
	{"X-Ratelimit-Remaining", "X-Ratelimit-Reset-After"},
	{"X-Rate-Limit-Remaining", "X-Rate-Limit-Reset"},
}

// RetryAfter returns the delay that a response asks for, capped at the argument most. That is the value of
// Retry-After, or else the time until its exhausted quotas are renewed. An invalid value gives 0.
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

// hostPause returns how long a response asks all requests to wait. The Retry-After of a response that is no refusal
// concerns only its own resource.
func hostPause(status int, h http.Header, now time.Time) time.Duration {
	if status == http.StatusForbidden || (status >= http.StatusBadRequest && IsTemporaryStatus(status)) {
		return RetryAfter(status, h, now, maxRetryAfter)
	}
	age, _ := parseDecimal(h.Get("Age")) // a cache repeats the quota of an old response
	return clampSeconds(quotaReset(status, h, now)-age, maxRetryAfter)
}

// quotaReset returns the seconds until all exhausted quotas are renewed. Besides quotaHeaders it reads both forms of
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

// parameter returns the rest of the first item of a list that has a prefix, or "".
func parameter(list, prefix string) string {
	for item := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' || r == ';' }) {
		if value, ok := strings.CutPrefix(strings.TrimSpace(item), prefix); ok {
			return value
		}
	}
	return ""
}

// secondsUntil reads seconds, a Unix time or a date, and returns 0 for anything else. A time is taken relative to
// the Date header, if present, so that clock skew does not matter.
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
