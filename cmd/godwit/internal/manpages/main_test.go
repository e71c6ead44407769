package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/root"
)

func TestPageOfEveryCommand(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("SOURCE_DATE_EPOCH", "86400")
	if err := writePages(folder, "1.2.3"); err != nil {
		t.Fatal(err)
	}
	checkPages(t, folder, root.New(&cli.App{}))
}

// checkPages checks the pages of a command and its subcommands.
func checkPages(t *testing.T, folder string, cmd *cobra.Command) {
	name := strings.ReplaceAll(cmd.CommandPath(), " ", "-")
	source, err := os.ReadFile(filepath.Join(folder, name+".1"))
	if err != nil {
		t.Fatal(err)
	}
	page := strings.ReplaceAll(string(source), `\-`, "-")
	parts := []string{` 1 1970-01-02 "godwit 1.2.3"`, ".SH NAME\n" + name + " - ", ".SH SYNOPSIS\n.nf\n" + cmd.CommandPath()}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && !strings.HasPrefix(f.Name, "help") {
			parts = append(parts, "--"+f.Name)
		}
	})
	for _, part := range parts {
		if !strings.Contains(page, part) {
			t.Errorf("%s.1 lacks %q", name, part)
		}
	}
	for _, sub := range cmd.Commands() {
		checkPages(t, folder, sub)
	}
}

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
