package chars

import (
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"unicode"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/internal/speedtest"
)

func TestShellQuote(t *testing.T) {
	for word, want := range map[string]string{
		"":             "''",
		"--id=a/b.txt": "--id=a/b.txt",
		"=ls":          "'=ls'",
		"it's é":       `'it'\''s é'`,
		"a\x1b[2J'!\\": `$'a\033[2J\047\041\134'`,
		"\xff1":        `$'\3771'`,
		"a\u202eb":     `$'a\342\200\256b'`,
	} {
		if got := ShellQuote(word); got != want {
			t.Errorf("ShellQuote(%q) = %s, want %s", word, got, want)
		}
	}
}

func TestShellsParseQuotedWords(t *testing.T) {
	special := rapid.SampledFrom([]string{"'", `\`, "!", "!!", "=", "=ls", "~", "$", "\n", "\x1b", "\u202e", "\u200d", "é", "7", "{a,b}"})
	anyByte := rapid.Map(rapid.ByteRange(1, 255), func(b byte) string { return string([]byte{b}) })
	word := rapid.Map(rapid.SliceOfN(rapid.OneOf(special, anyByte), 0, 6), func(parts []string) string { return strings.Join(parts, "") })
	words := rapid.SliceOfN(word, 2000, 2000).Example(1)

	var script strings.Builder
	for _, word := range words {
		quoted := ShellQuote(word)
		if !Plain(quoted) || strings.ContainsFunc(quoted, func(r rune) bool { return !unicode.IsPrint(r) }) {
			t.Errorf("ShellQuote(%q) = %q, which is not printable", word, quoted)
		}
		script.WriteString(`printf '%s\0' ` + quoted + "\n")
	}

	// The shells are interactive, so that they expand history as they do for a pasted line.
	for name, args := range map[string][]string{"bash": {"--norc", "--noediting", "-i"}, "zsh": {"-f", "+Z", "-i", "-s"}} {
		t.Run(name, func(t *testing.T) {
			shell := exec.CommandContext(t.Context(), speedtest.Program(t, name), args...)
			shell.Env = []string{"LC_ALL=C.UTF-8", "HOME=" + t.TempDir()}
			shell.Stdin = strings.NewReader(script.String())
			shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // leave the user's terminal alone
			out, err := shell.Output()
			got := strings.Split(string(out), "\x00")
			if err != nil || len(got) != len(words)+1 {
				t.Fatalf("got %d words, want %d: %v", len(got)-1, len(words), err)
			}
			for i, want := range words {
				if got[i] != want {
					t.Errorf("%s is parsed as %q, want %q", ShellQuote(want), got[i], want)
				}
			}
		})
	}
}
