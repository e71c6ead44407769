package web

import (
	"net/http"
	"strings"
	"time"

	"godwit/transfer/content"
)

// validatorOf reads the validator of an answer that came now. One without a date
// was made when it came (RFC 9110, section 6.6.1).
func validatorOf(h http.Header, now time.Time) content.Validator {
	v := content.Validator{ETag: h.Get("ETag"), LastModified: h.Get("Last-Modified"), Encoding: encodingOf(h), Date: now.UTC().Truncate(time.Second)}
	if d, err := http.ParseTime(h.Get("Date")); err == nil {
		v.Date = d
	}
	return v
}

// encodingOf is the Content-Encoding of an answer, "" for the content as it is.
// Encoded content is taken as it comes: ranges and entity tags count its bytes
// (RFC 9110, section 8.4), and an archive is often labeled so.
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
