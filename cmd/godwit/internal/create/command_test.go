package create

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
)

// parse returns a command with its flags set, without executing it.
func parse(t *testing.T, k kind, args ...string) *command {
	t.Helper()
	a := &cli.App{
		Stdin:  strings.NewReader(""),
		Stdout: io.Discard,
		Stderr: io.Discard,
		Lookup: func(string) (string, bool) { return "", false },
	}
	c := newCommand(a, k, &cobra.Command{})
	if err := c.flagSet.Parse(args); err != nil {
		t.Fatal(err)
	}
	return c
}
