package content

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Validator holds the response headers that identify a version of the content, as sent. Bytes from two responses may be
// combined only if their validators match (RFC 9110, section 8.8).
type Validator struct {
	// ETag is the entity tag as sent, quotes and W/ included, or "".
	ETag string `record:"etag"`
	// LastModified is the Last-Modified date as sent, or "".
	LastModified string `record:"last_modified"`
	// Encoding is the Content-Encoding, or "". The same content has different bytes in different
	// encodings.
	Encoding string `record:"encoding"`
	// Date is the response's Date header, or zero if there was none.
	Date time.Time `record:"date"`
	// Resource identifies the final target of the request's redirects. It is NotRedirected if there were none, and ""
	// if unknown. ETags and dates can be compared only between responses from the same resource.
	Resource string `record:"resource"`
	// Revision is the commit that the content was read from, if its server has commits. Further
	// ranges are read from that commit. Revisions are not compared, because many revisions have the
	// same content.
	Revision string `record:"revision"`
}

// NotRedirected is the Resource of a response that came from the requested URL.
const NotRedirected = "."

// strongAge is the minimum age of a Last-Modified date, relative to the response date, for it to be a strong validator
// (RFC 9110, section 8.8.2.2). Two changes within one second have the same date.
const strongAge = 60 * time.Second

// Empty reports whether the server sent neither an entity tag nor a date.
func (v Validator) Empty() bool { return v.ETag == "" && v.LastModified == "" }

// Comparable reports whether both validators have an entity tag, or both have a date.
func (v Validator) Comparable(w Validator) bool {
	tagged := v.ETag != "" && w.ETag != ""
	dated := v.LastModified != "" && w.LastModified != ""
	return tagged || dated
}

// Same reports whether v and w may describe the same version of the content. Equal strong ETags prove that they do, and
// different ETags prove that they do not. Otherwise the dates must also agree. A field that is set in only one
// validator is ignored. Use [Validator.Strong] to decide whether responses may be combined at all.
func (v Validator) Same(w Validator) bool {
	switch {
	case v.Contradicts(w):
		return false
	case v.ETag != "" && w.ETag != "":
		return opaque(v.ETag) == opaque(w.ETag)
	}
	return !v.otherDate(w)
}

// Contradicts reports whether v and w differ in a way that a [Version] does not capture: they have different resources
// or encodings, or they have different dates and a weak ETag.
func (v Validator) Contradicts(w Validator) bool {
	otherEncoding := v.Encoding != w.Encoding && !v.Empty() && !w.Empty()
	tagged := v.ETag != "" && w.ETag != ""
	strong := strongTag(v.ETag) && strongTag(w.ETag)
	weak := tagged && !strong
	return v.OtherResource(w) || otherEncoding || (weak && v.otherDate(w))
}

// otherDate reports whether both responses have a date, and the dates differ.
func (v Validator) otherDate(w Validator) bool {
	return v.LastModified != "" && w.LastModified != "" && !sameDate(v.LastModified, w.LastModified)
}

// Version returns the version of a file with this validator and the given size.
func (v Validator) Version(size int64) Version {
	return Version{Size: size, ModTime: v.Modified(), Precision: time.Second, ETag: BareTag(v.ETag), Seen: v.Date}
}

// BareTag returns an entity tag in the form stored in a [Version], without quotes or the W/ prefix.
func BareTag(tag string) string { return strings.Trim(opaque(tag), `"`) }

// FromFileServer reports whether the request was redirected to an FTP server.
func (v Validator) FromFileServer() bool { return place.SchemeOf(v.Resource).ReadsUnchecked() }

// OtherResource reports whether two responses are known to come from different resources.
func (v Validator) OtherResource(w Validator) bool {
	return v.Resource != "" && w.Resource != "" && v.Concealed().Resource != w.Concealed().Resource
}

// concealedPrefix marks a Resource that is a hash.
const concealedPrefix = "#"

// Concealed returns a validator that compares like v, but does not reveal the target of redirects, whose path may be
// a secret. It is pinned to no revision.
func (v Validator) Concealed() Validator {
	v.Revision = ""
	isURL := v.Resource != "" && v.Resource != NotRedirected && !strings.HasPrefix(v.Resource, concealedPrefix)
	if isURL {
		v.Resource = fmt.Sprintf("%s%x", concealedPrefix, sha256.Sum256([]byte(v.Resource)))
	}
	return v
}

// Change compares the validators of two responses. It returns "" for the same version,
// source.changed for a different version, and source.other_copy if only the entity tags, encodings
// or resources differ.
//
// The last case need not mean new content. Servers that share a host name may tag the same content
// differently, or redirect to changing mirrors. Some servers generate a new tag for every response.
func (v Validator) Change(w Validator) errcode.Code {
	switch {
	case v.Same(w):
		return ""
	case v.otherDate(w):
		return errcode.SourceChanged
	case v.ETag != "" && w.ETag != "", v.Encoding != w.Encoding, v.OtherResource(w):
		return errcode.OtherCopy
	}
	return errcode.SourceChanged
}

// Strong reports whether two responses with this validator are equal byte for byte (RFC 9110,
// section 8.8.1). That requires a strong tag, or a modification date well before the date of the
// response.
func (v Validator) Strong() bool {
	return strongTag(v.ETag) || v.strongDate()
}

// IfRange returns the value of an If-Range header, or "" if none may be sent (RFC 9110, section
// 13.1.5). It never returns a weak tag, and returns a date only if there is no tag.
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

// opaque returns the tag without the W/ prefix of weak tags.
func opaque(tag string) string { return strings.TrimPrefix(tag, "W/") }

// sameDate reports whether two HTTP dates are identical or denote the same instant.
func sameDate(a, b string) bool {
	if a == b {
		return true
	}
	x, okX := parseHTTPDate(a)
	y, okY := parseHTTPDate(b)
	return okX && okY && x.Equal(y)
}

// parseHTTPDate parses the three date formats of RFC 9110, section 5.6.7.
func parseHTTPDate(s string) (time.Time, bool) {
	for _, layout := range [...]string{"Mon, 02 Jan 2006 15:04:05 GMT", time.RFC850, time.ANSIC} {
		if t, err := time.Parse(layout, s); err == nil {
			return t.UTC(), true
		}
	}
	return time.Time{}, false
}
