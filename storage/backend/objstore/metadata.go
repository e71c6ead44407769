package objstore

import (
	"strings"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/chars"
	"godwit/transfer/content"
)

// ModTimeKey is the user metadata key for the modification time. rclone uses the same key.
const ModTimeKey = "mtime"

// StandardHeaders returns pointers to m's fields, keyed by HTTP header name.
func StandardHeaders(m *content.Metadata) map[string]*string {
	return map[string]*string{
		"Content-Type":        &m.ContentType,
		"Content-Encoding":    &m.ContentEncoding,
		"Content-Disposition": &m.ContentDisposition,
		"Content-Language":    &m.ContentLanguage,
		"Cache-Control":       &m.CacheControl,
		"Expires":             &m.Expires,
	}
}

// WithStoredNames returns a copy of m with the user metadata exactly as the server stores it, given in stored, except
// for godwit's upload token under tokenKey. If stored includes a modification time, m.ModTime is cleared so that the
// stored value is written back verbatim.
func WithStoredNames(m content.Metadata, stored map[string]string, tokenKey string) content.Metadata {
	m.User = map[string]string{}
	for name, value := range stored {
		if !strings.EqualFold(name, tokenKey) {
			m.User[name] = value
		}
		if strings.EqualFold(name, ModTimeKey) {
			m.ModTime = time.Time{}
		}
	}
	return m
}

// ContentTypeFor returns the content type reported by the source, falling back to the type for name's extension.
func ContentTypeFor(name, reported string) string {
	if reported != "" && isContentType(reported) {
		return reported
	}
	return backend.MediaType(name)
}

// isContentType reports whether s can be sent as a header. Other values are ignored, because
// content types come from remote servers.
func isContentType(s string) bool {
	return len(s) <= 256 && !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r > '~' })
}

// IsToken reports whether s is valid in a metadata header and in a file name.
func IsToken(s string) bool {
	return len(s) > 0 && len(s) <= 200 && chars.Only(s, "._-")
}
