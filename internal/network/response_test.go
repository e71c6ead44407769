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
		{"1.5", "", 0},
		{"soon", "", 0},
		{date(time.Minute), "", time.Minute},
		{date(-time.Minute), "", 0},
		{date(9000 * time.Hour), "", time.Hour},
		{date(time.Minute), date(30 * time.Second), 30 * time.Second},
		{date(time.Minute), "nonsense", time.Minute},
	} {
		h := http.Header{"Retry-After": {tc.value}, "Date": {tc.date}}
		if got := RetryAfter(h, now, maxRetryAfter); got != tc.want {
			t.Errorf("%q at %q: %v, want %v", tc.value, tc.date, got, tc.want)
		}
	}
}

func FuzzRetryAfter(f *testing.F) {
	f.Add("7", "")
	f.Add("Fri, 02 Jan 2026 03:04:05 GMT", "Fri, 02 Jan 2026 03:04:05 GMT")
	f.Fuzz(func(t *testing.T, value, date string) {
		got := RetryAfter(http.Header{"Retry-After": {value}, "Date": {date}}, time.Now(), maxRetryAfter)
		if got < 0 || got > maxRetryAfter {
			t.Fatalf("%q at %q: %v", value, date, got)
		}
	})
}

func TestShownHeadersHoldNoSecrets(t *testing.T) {
	u := &url.URL{Scheme: "https", Host: "h.example", Path: "/a", RawQuery: "token=secret"}
	r := ShownResponse(u, 200, http.Header{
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
		t.Errorf("%+v", r)
	}
	for _, h := range r.Headers {
		if len(h.Value) > maxShownValue || !utf8.ValidString(h.Value) {
			t.Errorf("%s: %d bytes", h.Name, len(h.Value))
		}
	}
}
