package network

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

func TestRetryAfter(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	date := func(d time.Duration) string { return now.Add(d).Format(http.TimeFormat) }
	for _, tc := range []struct {
		value, date string
		want        time.Duration
	}{
		{"", "", 0},
		{"0", "", 0},
		{"7", "", 7 * time.Second},
		{" 7 ", "", 7 * time.Second},
		{"3600", "", time.Hour},
		{"3601", "", time.Hour},
		{"315360000", "", time.Hour},
		{"99999999999999999999999", "", time.Hour},
		{"-7", "", 0},
		{"1.5", "", 1500 * time.Millisecond},
		{"soon", "", 0},
		{date(time.Minute), "", time.Minute},
		{date(-time.Minute), "", 0},
		{date(9000 * time.Hour), "", time.Hour},
		{date(time.Minute), date(30 * time.Second), 30 * time.Second},
		{date(time.Minute), "nonsense", time.Minute},
	} {
		h := http.Header{"Retry-After": {tc.value}, "Date": {tc.date}}
		if got := RetryAfter(http.StatusTooManyRequests, h, now, maxRetryAfter); got != tc.want {
			t.Errorf("%q at %q: %v, want %v", tc.value, tc.date, got, tc.want)
		}
	}
}

func FuzzRetryAfter(f *testing.F) {
	f.Add("7", "")
	f.Add("Fri, 02 Jan 2026 03:04:05 GMT", "Fri, 02 Jan 2026 03:04:05 GMT")
	f.Fuzz(func(t *testing.T, value, date string) {
		got := RetryAfter(http.StatusTooManyRequests, http.Header{"Retry-After": {value}, "Date": {date}}, time.Now(), maxRetryAfter)
		if got < 0 || got > maxRetryAfter {
			t.Fatalf("%q at %q: %v", value, date, got)
		}
	})
}

func headerOf(lines string) http.Header {
	h := http.Header{}
	for line := range strings.SplitSeq(lines, "|") {
		name, value, _ := strings.Cut(line, ": ")
		h.Add(name, value)
	}
	return h
}

// hostPauses has responses at the Unix time 1700000000.
var hostPauses = []struct {
	status  int
	header  string
	seconds time.Duration
}{
	{403, "Retry-After: 12.0", 12},
	{202, "Retry-After: 12", 0},
	{200, "Retry-After: 12|X-RateLimit-Remaining: 9|X-RateLimit-Reset: 12", 0},
	{429, "Retry-After: 3|RateLimit-Reset: 12", 3},
	{429, "RateLimit-Reset: 12", 12},
	{200, "RateLimit-Reset: 12", 0},
	{403, "X-RateLimit-Remaining: 9|X-RateLimit-Reset: 12", 0},
	{403, "X-RateLimit-Remaining: 0|X-RateLimit-Reset: 1700000012", 12},
	{200, "X-Rate-Limit-Remaining: 0.0|X-Rate-Limit-Reset: 1700000012000", 12},
	{429, "X-RateLimit-Reset: 2023-11-14T22:13:32Z", 12},
	{429, "X-RateLimit-Reset: 1700000012|Date: Tue, 14 Nov 2023 22:13:30 GMT", 2},
	{429, "X-RateLimit-Reset: 1600000000", 0},
	{429, "X-RateLimit-Reset-After: 99999", 3600},
	{429, "RateLimit-Reset: NaN", 0},
	{200, "RateLimit: limit=9, remaining=0, reset=12", 12},
	{200, "RateLimit: limit=9, remaining=1, reset=12", 0},
	{302, `RateLimit: "day";r=5;t=200, "minute"; r=0; t=12`, 12},
	{200, `RateLimit: "minute";r=0;t=12|Age: 100`, 0},
}

func TestHostPause(t *testing.T) {
	for _, tc := range hostPauses {
		if got, want := hostPause(tc.status, headerOf(tc.header), time.Unix(1700000000, 0)), tc.seconds*time.Second; got != want {
			t.Errorf("%d with %s: got %v, want %v", tc.status, tc.header, got, want)
		}
	}
}

func FuzzHostPause(f *testing.F) {
	for _, tc := range hostPauses {
		f.Add(tc.status, tc.header)
	}
	f.Fuzz(func(t *testing.T, status int, header string) {
		if got := hostPause(status, headerOf(header), time.Unix(1700000000, 0)); got < 0 || got > maxRetryAfter {
			t.Fatalf("%d with %q: got %v, want at most %v", status, header, got, maxRetryAfter)
		}
	})
}

func TestShownHeadersHoldNoSecrets(t *testing.T) {
	u := &url.URL{Scheme: "https", Host: "h.example", Path: "/a", RawQuery: "token=secret"}
	r := RedactedResponse(u, 200, http.Header{
		"Etag": {`"x"`}, "Set-Cookie": {"secret"}, "Www-Authenticate": {"secret"}, "Location": {"/?secret"},
		"X-Internal": {"secret"}, "X-Amz-Checksum-Crc64nvme": {"AAAA"}, "Server": {"a\x1b[31mb\u202ec\r\n\u009b"},
		"Content-Disposition": {strings.Repeat("é", 4000)},
	})
	text := fmt.Sprintf("%+v", r)
	for _, bad := range []string{"secret", "\x1b", "\u202e", "\r", "\u009b"} {
		if strings.Contains(text, bad) {
			t.Errorf("%q is shown in %s", bad, text)
		}
	}
	if len(r.Headers) != 4 || r.ActualURL != "https://h.example/a" {
		t.Errorf("the response is shown as %+v, want 4 headers and the URL https://h.example/a", r)
	}
	for _, h := range r.Headers {
		if len(h.Value) > maxReportedValue || !utf8.ValidString(h.Value) {
			t.Errorf("%s: %d bytes", h.Name, len(h.Value))
		}
	}
}
