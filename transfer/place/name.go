package place

import (
	"strings"
	"unicode/utf8"

	"godwit/transfer/chars"
)

// RefusesName returns why no place of the scheme can have the bytes of a name or a path, or "" if it can.
func (s Scheme) RefusesName(name string) (why string) {
	switch {
	case strings.Contains(name, "\x00"):
		return "no name can contain a zero byte"
	case s.HasBuckets() && !utf8.ValidString(name):
		return "the key of an object must be valid UTF-8"
	case s.telnet && strings.ContainsAny(name, "\r\n"):
		return "FTP cannot send a name with a line break"
	case s.Repositories && strings.ContainsFunc(name, chars.Unprintable):
		return "a path in a repository cannot contain a control character"
	}
	return ""
}

// MayGarbleName returns why some servers of the scheme take a name for another one, or "" if none does.
// A user who knows the server may still name such a file.
func (s Scheme) MayGarbleName(name string) (why string) {
	if s.telnet && strings.IndexByte(name, 0xFF) >= 0 {
		return "some FTP servers take the byte 0xFF in a name for a Telnet command"
	}
	return ""
}
