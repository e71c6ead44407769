package chars

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// ShellQuote quotes s as one word of a command that is shown to the user. The result contains only printable characters,
// and bash and zsh parse it back to s.
func ShellQuote(s string) string {
	if s != "" && s[0] != '=' && Only(s, "%+,-./:=@_") { // zsh expands =NAME to the path of a program
		return s
	}
	if utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
	}

	// Octal escapes have a fixed length in every shell. They also hide ' and ! from history expansion.
	var escaped []byte
	for _, b := range []byte(s) {
		if b < ' ' || b > '~' || strings.IndexByte(`\'!`, b) >= 0 {
			escaped = fmt.Appendf(escaped, `\%03o`, b)
		} else {
			escaped = append(escaped, b)
		}
	}
	return "$'" + string(escaped) + "'"
}
