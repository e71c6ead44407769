package cli

import (
	"strconv"
	"strings"
	"unicode"

	"godwit/transfer/chars"
)

// Printable makes untrusted text safe for a terminal by escaping control and direction characters, and
// bytes that are not UTF-8.
func Printable(s string) string {
	s = chars.MarkInvalid(s, `\x`)
	if strings.IndexFunc(s, hidden) < 0 {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		if hidden(r) {
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

func hidden(r rune) bool { return !unicode.IsPrint(r) }
