package cli

import (
	"os"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"godwit/transfer/chars"
)

// blackFlag is the first rune of a regional flag emoji. The tag characters that follow it identify the region.
const blackFlag = '\U0001F3F4'

var stdoutIsTerminal = sync.OnceValue(func() bool { return IsTerminal(os.Stdout) })

// Printable makes untrusted text safe for a terminal by escaping control characters, text direction marks and invalid
// UTF-8. If standard output is not a terminal, it also escapes the invisible characters that occur in words and emoji,
// because scripts rely on that output.
func Printable(s string) string { return printable(s, stdoutIsTerminal()) }

func printable(s string, terminal bool) string {
	s = chars.MarkInvalid(s, `\x`)
	if strings.IndexFunc(s, hidden) < 0 {
		return s
	}
	var b strings.Builder
	inFlag := false
	for _, r := range s {
		continuesFlag := inFlag && isTag(r)
		inFlag = r == blackFlag || continuesFlag
		kept := terminal && (inFlag || isJoiner(r) || isEmoji(r))
		if hidden(r) && !kept {
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

func hidden(r rune) bool { return !unicode.IsPrint(r) }

func isJoiner(r rune) bool { return r == '\u200C' || r == '\u200D' }

func isTag(r rune) bool { return '\U000E0020' <= r && r <= '\U000E007F' }

// isEmoji reports whether r is in one of the emoji blocks. These include characters that are too new for package
// unicode.
func isEmoji(r rune) bool { return '\U0001F000' <= r && r <= '\U0001FAFF' }
