package content

import (
	"strings"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/locator"
)

// Validator identifies one generation of content. Two answers belong together
// only if their validators match (RFC 9110, section 8.8).
type Validator struct {
	// ETag is the entity tag as sent, quotes and W/ included, or "".
	ETag string
	// LastModified is the Last-Modified date as sent, or "".
	LastModified string
	// Encoding is the Content-Encoding, "" for none: bytes in another one are other
	// bytes.
	Encoding string
	// Date is the date of the response from the server; zero if there was none.
	Date time.Time
	// Resource identifies what the redirects of a request led to, or is NotRedirected. It is ""
	// if unknown. Tags and dates tell the versions of one resource apart, and say nothing about two.
	Resource string
	// Revision is the commit that the content was read from, if its server has commits. Further ranges
	// are read from it. Revisions are not compared: many have the same content.
	Revision string
}

// NotRedirected is the Resource of a response that came from the requested URL.
const NotRedirected = "."

// strongAge is how much older than its answer a Last-Modified date must be to
// tell versions apart (RFC 9110, section 8.8.2.2): two changes within a second
// have the same date.
const strongAge = 60 * time.Second

// Empty reports whether the server sent neither an entity tag nor a date.
func (v Validator) Empty() bool { return v.ETag == "" && v.LastModified == "" }

// Comparable reports whether both validators have an entity tag, or both have a date.
func (v Validator) Comparable(w Validator) bool {
	return v.ETag != "" && w.ETag != "" || v.LastModified != "" && w.LastModified != ""
}

// Same reports whether answers with these validators may be of one version of
// the content. Equal strong tags settle it, different tags as well; otherwise
// the dates must agree too. What is absent on one side contradicts nothing:
// whether answers may be joined at all is for [Validator.Strong] to say.
func (v Validator) Same(w Validator) bool {
	if v.OtherResource(w) || v.Encoding != w.Encoding && !v.Empty() && !w.Empty() {
		return false
	}
	if v.ETag != "" && w.ETag != "" {
		if strongTag(v.ETag) && strongTag(w.ETag) {
			return v.ETag == w.ETag
		}
		if opaque(v.ETag) != opaque(w.ETag) {
			return false
		}
	}
	return v.LastModified == "" || w.LastModified == "" || sameDate(v.LastModified, w.LastModified)
}

// FromFileServer reports whether redirects have led to an FTP server.
func (v Validator) FromFileServer() bool { return locator.SchemeOf(v.Resource).ReadsUnchecked() }

// OtherResource reports whether two responses are known to come from different resources.
func (v Validator) OtherResource(w Validator) bool {
	return v.Resource != "" && w.Resource != "" && v.Resource != w.Resource
}

// Change compares the validators of two responses: "" for parts of one version, source.changed for
// another version, source.other_copy if only the entity tags, encodings or resources differ.
// Servers behind one name may tag the same content differently or redirect to changing mirrors,
// and some make a new tag for every response.
func (v Validator) Change(w Validator) errcode.Code {
	sameDates := v.LastModified == "" || w.LastModified == "" || sameDate(v.LastModified, w.LastModified)
	switch {
	case v.Same(w):
		return ""
	case sameDates && (v.ETag != "" && w.ETag != "" || v.Encoding != w.Encoding || v.OtherResource(w)):
		return errcode.OtherCopy
	}
	return errcode.SourceChanged
}

// Strong reports whether two answers with this validator are equal byte for byte
// (RFC 9110, section 8.8.1): it has a strong tag, or a date well before the
// answer was made.
func (v Validator) Strong() bool {
	return strongTag(v.ETag) || v.strongDate()
}

// IfRange returns the value of an If-Range header, or "" if none may be sent (RFC 9110, section
// 13.1.5): never a weak tag, and a date only without a tag.
func (v Validator) IfRange() string {
	switch {
	case strongTag(v.ETag):
		return v.ETag
	case v.ETag == "" && v.strongDate():
		return v.LastModified
	}
	return ""
}

// Modified returns when the content was last modified according to the source, or zero.
func (v Validator) Modified() time.Time {
	modified, _ := parseHTTPDate(v.LastModified)
	return modified
}

func (v Validator) strongDate() bool {
	modified, ok := parseHTTPDate(v.LastModified)
	return ok && !v.Date.IsZero() && v.Date.Sub(modified) >= strongAge
}

// strongTag reports whether an entity tag is well-formed and not weak.
func strongTag(tag string) bool {
	return len(tag) >= 2 && tag[0] == '"' && tag[len(tag)-1] == '"'
}

// opaque returns the tag without the prefix of weak ones.
func opaque(tag string) string { return strings.TrimPrefix(tag, "W/") }

// sameDate compares dates as sent, and as instants when they are written in
// different forms.
func sameDate(a, b string) bool {
	if a == b {
		return true
	}
	x, okX := parseHTTPDate(a)
	y, okY := parseHTTPDate(b)
	return okX && okY && x.Equal(y)
}

// parseHTTPDate reads the three forms of RFC 9110, section 5.6.7.
func parseHTTPDate(s string) (time.Time, bool) {
	for _, layout := range [...]string{"Mon, 02 Jan 2006 15:04:05 GMT", time.RFC850, time.ANSIC} {
		if t, err := time.Parse(layout, s); err == nil {
			return t.UTC(), true
		}
	}
	return time.Time{}, false
}
