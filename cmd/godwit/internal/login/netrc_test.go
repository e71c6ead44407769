package login

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"godwit/cmd/godwit/internal/cli"
)

func TestNetrcLogin(t *testing.T) {
	const file = `# machine commented.example login no password no
machine one.example
	login bob
	password pa#ss
machine two.example login "joe b" password "a \"b\""   # trailing
macdef init
machine macro.example login no password no

machine one.example login later password later
machine three.example login eve
default login anonymous password me@example
`
	for host, want := range map[string]string{
		"one.example": "bob:pa#ss", "ONE.example": "bob:pa#ss", "two.example": `joe b:a "b"`,
		"three.example": "eve:", "macro.example": "anonymous:me@example", "commented.example": "anonymous:me@example",
	} {
		if got := ParseNetrc(file).Login(host, true); got != want {
			t.Errorf("%s: %q, want %q", host, got, want)
		}
	}
	if got := ParseNetrc(file).Login("other", false); got != "" {
		t.Errorf("a host without an entry: %q", got)
	}
}

const accounts = `default login guest password welcome
MACHINE
  h
  # a comment between the words
  password
  # and before a value
  "tab\t\\" account default LOGIN ann
machine h login bob
machine h login bob password #1
machine shared password any
`

func TestNetrcPassword(t *testing.T) {
	for _, tc := range [][3]string{
		{"h", "ann", "tab\t\\"},
		{"h", "bob", "#1"},
		{"h", "eve", ""},
		{"h", "guest", "welcome"},
		{"shared", "eve", "any"},
		{"shared", "guest", "any"},
		{"other", "ann", ""},
	} {
		if got := ParseNetrc(accounts).Password(tc[0], tc[1], true); got != tc[2] {
			t.Errorf("%s at %s: %q, want %q", tc[1], tc[0], got, tc[2])
		}
	}
	if got := ParseNetrc(accounts).Login("h", true); got != "ann:tab\t\\" {
		t.Errorf("the default takes precedence: %q", got)
	}
}

func FuzzNetrc(f *testing.F) {
	f.Add(accounts + "macdef x\ny\n\nlogin \"")
	f.Fuzz(func(t *testing.T, file string) {
		if got := ParseNetrc(file).Login("an unnamed host", false); got != "" && !strings.Contains(strings.ToLower(file), "unnamed") {
			t.Errorf("another host gets %q", got)
		}
	})
}

// The netrc file may be a pipe, which can be read only once.
func TestNetrcIsReadOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "netrc")
	a := &cli.App{Lookup: func(string) (string, bool) { return path, true }}
	for _, content := range []string{"machine h login n password p", ""} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := ReadNetrc(a).Login("h", false); got != "n:p" {
			t.Errorf("the login is %q", got)
		}
	}
}

func TestNetrcHasASizeLimit(t *testing.T) {
	var warnings strings.Builder
	a := &cli.App{Stderr: &warnings, Lookup: func(string) (string, bool) { return "/dev/zero", true }}
	if !ReadNetrc(a).IsEmpty() || !strings.Contains(warnings.String(), "larger than 16") {
		t.Errorf("an endless file gives the warning %q", warnings.String())
	}
}

func TestNetrcLookupDoesNotParse(t *testing.T) {
	netrc := ParseNetrc(strings.Repeat("machine h login n password p\n", 1000))
	if n := testing.AllocsPerRun(1, func() { netrc.Login("other", false) }); n > 0 {
		t.Errorf("a lookup makes %v allocations", n)
	}
}
