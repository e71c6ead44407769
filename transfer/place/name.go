package place

import (
	"strings"
	"unicode/utf8"

	"godwit/transfer/chars"
)

// RefusesName returns the reason that a name or path is invalid for the scheme, or "" if it is valid.
func (s Scheme) RefusesName(name string) (why string) {
	switch {
	case strings.Contains(name, "\x00"):
		return "name must not contain a NUL byte"
	case s.HasBuckets() && !utf8.ValidString(name):
		return "object key must be valid UTF-8"
	case s.telnet && strings.ContainsAny(name, "\r\n"):
		return "FTP does not support line breaks in names"
	case s.Repositories && strings.ContainsFunc(name, chars.Unprintable):
		return "repository path must not contain control characters"
	}
	return ""
}

// MayGarbleName returns the reason that some servers for the scheme may misinterpret name, or "" if none do. A user who
// knows the server may still request such a file explicitly.
func (s Scheme) MayGarbleName(name string) (why string) {
	if s.telnet && strings.IndexByte(name, 0xFF) >= 0 {
		return "name contains byte 0xFF, which some FTP servers interpret as a Telnet command"
	}
	return ""
}
