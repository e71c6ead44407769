package web

import (
	"net/http"
	"strings"
	"time"

	"godwit/transfer/content"
)

// validatorOf returns the cache validator of a response. If the response has no Date header, the time of receipt, now,
// is used instead (RFC 9110, section 6.6.1).
func validatorOf(h http.Header, now time.Time) content.Validator {
	v := content.Validator{
		ETag:         h.Get("Etag"),
		LastModified: h.Get("Last-Modified"),
		Encoding:     encodingOf(h),
		Date:         now.UTC().Truncate(time.Second),
	}
	if d, err := http.ParseTime(h.Get("Date")); err == nil {
		v.Date = d
	}
	return v
}

// encodingOf returns the Content-Encoding of a response, or "" for unencoded content. Ranges and
// entity tags refer to the encoded bytes (RFC 9110, section 8.4).
func encodingOf(h http.Header) string {
	var codings []string
	for _, v := range h.Values("Content-Encoding") {
		for c := range strings.SplitSeq(strings.ToLower(v), ",") {
			if c = strings.TrimSpace(c); c != "" && c != "identity" {
				codings = append(codings, c)
			}
		}
	}
	return strings.Join(codings, ", ")
}
