package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestCommandLineReachesTheSameJobs(t *testing.T) {
	cmd := &cobra.Command{}
	for _, name := range targetFlags {
		cmd.Flags().String(name, "", "")
	}
	for line, want := range map[string]string{
		"get URL":                               "",
		"get --server a --server=b -n ml":       " --server a --server b -n ml",
		"get -nml --server a":                   " -n ml --server a",
		"get --server a --api-token-file token": " --server a --api-token-file token",
		"get --server http://bob:sesame@a":      " --server URL",
		"get --data-dir it's":                   ` --data-dir 'it'\''s'`,
		"get --data-dir \x1b[2J":                ` --data-dir $'\033[2J'`,
		"put - URL -- dump --server a":          "",
	} {
		a := &App{Command: cmd, Args: strings.Fields(line), Lookup: func(string) (string, bool) { return "", false }}
		if got := a.CommandLine("status"); got != "godwit status"+want {
			t.Errorf("%q: got %q, want the flags %q", line, got, want)
		}
	}
}
