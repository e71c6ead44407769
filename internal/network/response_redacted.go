package network

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"godwit/transfer/chars"
	"godwit/transfer/content"
	"godwit/transfer/place"
)

// maxReportedValue is the maximum displayed length of a header value, in bytes.
const maxReportedValue = 1 << 10

// reportedHeaders lists the headers that cannot hold a secret, in display order. Cookies,
// challenges, Location and unknown headers are omitted.
var reportedHeaders = []string{
	"Accept-Ranges", "Age", "Cache-Control", "Content-Digest", "Content-Disposition", "Content-Language",
	"Content-Length", "Content-Md5", "Content-Range", "Content-Type", "Date", "Etag", "Expires",
	"Last-Modified", "Repr-Digest", "Retry-After", "Server",
}

// ChecksumPrefix is the prefix of the object store's checksum headers.
const ChecksumPrefix = "X-Amz-Checksum-"

// RedactedResponse returns the part of a response that is safe to display.
func RedactedResponse(u *url.URL, status int, h http.Header) content.Response {
	r := content.Response{ActualURL: place.RedactURL(u.String()), StatusCode: status}
	names := make([]string, 0, 16)
	for name := range h {
		if slices.Contains(reportedHeaders, name) || strings.HasPrefix(name, ChecksumPrefix) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	r.Headers = slices.Grow(r.Headers, len(names))
	for _, name := range names {
		for _, v := range h[name] {
			if name == "Content-Disposition" { // the file name is taken from here
				v = content.DecodeValue(v)
			}
			r.Headers = append(r.Headers, place.Header{Name: name, Value: printable(v)})
		}
	}
	return r
}

// printable truncates a value and removes control characters, including C1 controls and bidi overrides, so that it is
// safe to print on a terminal.
func printable(s string) string {
	s = chars.Cut(strings.ToValidUTF8(s, "\uFFFD"), maxReportedValue)
	return strings.Map(func(r rune) rune {
		switch {
		case r < 0x20, r >= 0x7f && r < 0xa0, r >= 0x200e && r <= 0x200f, r >= 0x202a && r <= 0x202e,
			r >= 0x2066 && r <= 0x2069, r == 0x2028, r == 0x2029, r == 0xfeff:
			return -1
		}
		return r
	}, s)
}
