package chars

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Unprintable reports whether r is a control character or a bidirectional formatting character (Unicode's
// Bidi_Control). Such characters affect how the surrounding text is displayed and can make one name look like another.
func Unprintable(r rune) bool { return unicode.IsControl(r) || bidiControl(r) }

// IsAlphanumeric reports whether r is an ASCII letter or digit.
func IsAlphanumeric(r rune) bool {
	return ('a' <= r && r <= 'z') || ('A' <= r && r <= 'Z') || ('0' <= r && r <= '9')
}

func bidiControl(r rune) bool {
	switch r {
	case 0x061C, 0x200E, 0x200F: // marks
	case 0x202A, 0x202B, 0x202C, 0x202D, 0x202E: // embeddings and overrides
	case 0x2066, 0x2067, 0x2068, 0x2069: // isolates
	default:
		return false
	}
	return true
}

// Only reports whether s contains only ASCII letters, ASCII digits and the characters in extra.
func Only(s, extra string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool {
		return !IsAlphanumeric(r) && !strings.ContainsRune(extra, r)
	})
}

// Printable replaces the characters that a terminal would interpret.
func Printable(s string) string {
	if printableASCII(s) {
		return s
	}
	return strings.Map(func(r rune) rune {
		if Unprintable(r) {
			return '\uFFFD'
		}
		return r
	}, s)
}

// Plain reports whether s is valid UTF-8 without unprintable characters.
func Plain(s string) bool {
	return printableASCII(s) || (utf8.ValidString(s) && !strings.ContainsFunc(s, Unprintable))
}

// printableASCII reports whether s contains only printable ASCII. It is a fast path for nearly all URLs and paths.
func printableASCII(s string) bool {
	for i := range len(s) {
		if s[i] < ' ' || s[i] > '~' {
			return false
		}
	}
	return true
}

// Escape percent-encodes invalid UTF-8 bytes and unprintable characters.
func Escape(s string) string {
	if Plain(s) {
		return s
	}
	return escape(s, "%", Unprintable)
}

// EscapeInvalid percent-encodes invalid UTF-8 bytes, so that distinct strings remain distinct.
func EscapeInvalid(s string) string { return MarkInvalid(s, "%") }

// MarkInvalid replaces each invalid UTF-8 byte in s with mark followed by two uppercase hexadecimal digits.
func MarkInvalid(s, mark string) string {
	if utf8.ValidString(s) {
		return s
	}
	return escape(s, mark, func(rune) bool { return false })
}

func escape(s, mark string, also func(rune) bool) string {
	var out []byte
	for s != "" {
		r, size := utf8.DecodeRuneInString(s)
		if (r == utf8.RuneError && size == 1) || also(r) {
			for i := range size {
				out = fmt.Appendf(out, "%s%02X", mark, s[i])
			}
		} else {
			out = append(out, s[:size]...)
		}
		s = s[size:]
	}
	return string(out)
}

// Cut shortens s to at most n bytes without splitting a character.
func Cut(s string, n int) string {
	if len(s) <= n {
		return s
	}
	for n > 0 && !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n]
}

// EscapeBytes replaces each byte of s for which needsEscape returns true with its value in the given format, such as
// "%%%02X". i is the byte's index.
func EscapeBytes(s, format string, needsEscape func(i int, c byte) bool) string {
	out := make([]byte, 0, len(s))
	for i, c := range []byte(s) {
		if needsEscape(i, c) {
			out = fmt.Appendf(out, format, c)
		} else {
			out = append(out, c)
		}
	}
	return string(out)
}
