package cli

import (
	"strings"
	"testing"
)

func TestOrdinaryNamesAreShownAsWrittenOnATerminal(t *testing.T) {
	for name, piped := range map[string]string{
		"عکس\u200cها.zip":  `عکس\u200cها.zip`,
		"👩\u200d💻.png":     `👩\u200d💻.png`,
		"🏳\ufe0f\u200d🌈":   "🏳\ufe0f\\u200d🌈",
		"1\ufe0f\u20e3 👍🏽": "1\ufe0f\u20e3 👍🏽",
		"🏴\U000e0067\U000e0062\U000e0077\U000e006c\U000e0073\U000e007f": `🏴\U000e0067\U000e0062\U000e0077\U000e006c\U000e0073\U000e007f`,
		"\U0001faff": `\U0001faff`, // reserved for emoji
	} {
		if got := printable(name, true); got != name {
			t.Errorf("a terminal gets %q, want %q", got, name)
		}
		if got := printable(name, false); got != piped {
			t.Errorf("a pipe gets %q, want %q", got, piped)
		}
	}
}

func TestMisleadingCharactersAreEscapedOnATerminal(t *testing.T) {
	for name, want := range map[string]string{
		"photo\u202egpj.exe": `photo\u202egpj.exe`,
		"\u200e\u200f\u061c": `\u200e\u200f\u061c`,
		"\u2066a\u2069":      `\u2066a\u2069`,
		"a\u200bb\x1b[2J":    `a\u200bb\x1b[2J`,
		"🏴a\U000e0067":       `🏴a\U000e0067`,
		"🏴\u202e":            `🏴\u202e`,
	} {
		if got := printable(name, true); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestOnlyATerminalAlignsCellsByTheirWidth(t *testing.T) {
	table := &TextTable{}
	table.Add("👍🏽👍", "a")
	table.Add("1234", "b")
	for width, want := range map[int]string{80: "👍🏽👍  a\n1234  b\n", 0: "👍🏽👍   a\n1234  b\n"} {
		var out strings.Builder
		table.print(&out, width)
		if out.String() != want {
			t.Errorf("width %d: got %q, want %q", width, out.String(), want)
		}
	}
}
