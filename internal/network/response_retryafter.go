package network

import (
	"net/http"
	"strconv"
	"strings"
	"time"
)

// RetryAfter returns the delay that a Retry-After header requests, capped at the argument most. The
// header may hold seconds or a date; an invalid value gives 0. A date is taken relative to the
// server's Date header, if present, so that clock skew does not matter. If there is no Retry-After
// header, RetryAfter returns the time until the exhausted quotas of a RateLimit header are renewed.
func RetryAfter(h http.Header, now time.Time, most time.Duration) time.Duration {
	v := strings.TrimSpace(h.Get("Retry-After"))
	if v == "" {
		return rateLimitReset(h, most)
	}
	if strings.Trim(v, "0123456789") == "" {
		seconds, err := strconv.ParseInt(v, 10, 64)
		if err != nil || seconds > int64(most/time.Second) {
			return most
		}
		return time.Duration(seconds) * time.Second
	}
	at, err := http.ParseTime(v)
	if err != nil {
		return 0
	}
	if date, err := http.ParseTime(h.Get("Date")); err == nil {
		now = date
	}
	return min(max(at.Sub(now), 0), most)
}

// rateLimitReset returns the time until all exhausted quotas of a header such as
// `RateLimit: "api";r=0;t=55` are renewed (draft-ietf-httpapi-ratelimit-headers), limited to most.
func rateLimitReset(h http.Header, most time.Duration) (wait time.Duration) {
	for quota := range strings.SplitSeq(strings.Join(h.Values("Ratelimit"), ","), ",") {
		exhausted := false
		seconds := int64(0)
		for parameter := range strings.SplitSeq(strings.ReplaceAll(quota, " ", ""), ";") {
			exhausted = exhausted || parameter == "r=0"
			if value, ok := strings.CutPrefix(parameter, "t="); ok {
				seconds, _ = ParseNumber(value)
			}
		}
		if exhausted {
			wait = max(wait, time.Duration(min(seconds, int64(most/time.Second)))*time.Second)
		}
	}
	return wait
}
