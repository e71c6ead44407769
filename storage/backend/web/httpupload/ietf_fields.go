package httpupload

import (
	"encoding/json"
	"mime"
	"net/http"
	"strings"
	"time"

	"github.com/dunglas/httpsfv"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// fieldInteger returns the value of an Item field that is a non-negative Integer (RFC 9651, section
// 3.3.1). Other values are ignored, as the draft requires.
func fieldInteger(h http.Header, name string) (int64, bool) {
	item, err := httpsfv.UnmarshalItem(h.Values(name))
	if err != nil {
		return 0, false
	}
	n, ok := item.Value.(int64)
	return n, ok && n >= 0
}

// uploadLimit is a parsed Upload-Limit header. Sizes are in bytes, or content.UnknownSize if
// absent.
type uploadLimit struct {
	maxSize, minSize, maxAppend, minAppend int64
	// maxAge is how many seconds the upload will be kept.
	maxAge int64
}

func noLimit() uploadLimit {
	const no = content.UnknownSize
	return uploadLimit{maxSize: no, minSize: no, maxAppend: no, minAppend: no, maxAge: no}
}

// limitOf parses an Upload-Limit header. If a member has the wrong type, the whole header is
// ignored. Unknown members are skipped.
func limitOf(h http.Header) (uploadLimit, bool) {
	values := h.Values("Upload-Limit")
	if len(values) == 0 {
		return noLimit(), false
	}
	members, err := httpsfv.UnmarshalDictionary(values)
	if err != nil {
		return noLimit(), false
	}
	limit := noLimit()
	for name, into := range map[string]*int64{
		"max-size":        &limit.maxSize,
		"min-size":        &limit.minSize,
		"max-append-size": &limit.maxAppend,
		"min-append-size": &limit.minAppend,
		"max-age":         &limit.maxAge,
	} {
		member, ok := members.Get(name)
		if !ok {
			continue
		}
		item, ok := member.(httpsfv.Item)
		n, isInteger := item.Value.(int64)
		if !ok || !isInteger || n < 0 {
			return noLimit(), false
		}
		*into = n
	}
	return limit, true
}

// expires returns when the upload expires, given that the limit was received at now.
func (l *uploadLimit) expires(now time.Time) time.Time {
	// Ignore expiry times more than a century in the future, because some time formats cannot represent them.
	if l.maxAge < 0 || l.maxAge > 100*365*24*3600 {
		return time.Time{}
	}
	return now.Add(time.Duration(l.maxAge) * time.Second)
}

// refuses returns an error if content of size bytes cannot be sent within the limit.
func (l *uploadLimit) refuses(size int64) *errcode.Error {
	switch {
	case l.maxSize >= 0 && size > l.maxSize:
		return errcode.Errorf(errcode.UploadTooLarge, "server accepts at most %d bytes, but the upload has %d", l.maxSize, size)
	case l.maxAppend == 0 && size > 0, l.maxAppend > 0 && l.minAppend > l.maxAppend:
		return errcode.Errorf(errcode.UploadProtocol, "server's upload limits cannot be satisfied")
	}
	return nil
}

// problemOf returns the fragment of the type URI of a problem document (RFC 9457), or "" for any
// other response.
func problemOf(r *Reply) string {
	if kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || kind != "application/problem+json" {
		return ""
	}
	var document struct {
		Type string `json:"type"`
	}
	if json.Unmarshal(r.Body, &document) != nil {
		return ""
	}
	_, name, _ := strings.Cut(document.Type, "#")
	return name
}
