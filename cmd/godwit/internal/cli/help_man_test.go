package cli

import "testing"

func TestEscapeRoff(t *testing.T) {
	for text, want := range map[string]string{
		"--exclude '*.tmp'": `\-\-exclude \(aq*.tmp\(aq`,
		".netrc\n.ssh":      "\\&.netrc\n\\&.ssh",
		`~/a\b <c>`:         `\(ti/a\eb <c>`,
		"a…":                `a\[u2026]`,
	} {
		if got := escapeRoff(text); got != want {
			t.Errorf("escapeRoff(%q) = %q, want %q", text, got, want)
		}
	}
}
