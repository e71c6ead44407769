package cli

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func exampleFlags() *pflag.FlagSet {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.StringP("user", "u", "", "")
	flags.String("exclude", "", "")
	flags.BoolP("recursive", "r", false, "")
	flags.Bool("dry-run", false, "")
	return flags
}

func TestSwallowedFlags(t *testing.T) {
	for line, want := range map[string]int{
		"-u --dry-run":                1,
		"-ru -n":                      1,
		"-un":                         1,
		"-ruv":                        1,
		"--exclude --delete=all":      1,
		"--exclude -- a":              1,
		"--exclude -n -u --dryrun":    2,
		"--exclude=--dry-run":         0,
		"-u=-n":                       0,
		"-ubob --dry-run":             0,
		"--exclude - --exclude -5":    0,
		"--exclude -*.tmp":            0,
		"-r --dry-run --exclude":      0,
		"-- --exclude --dry-run":      0,
		"--exclude=a --recursive -r ": 0,
	} {
		if got := swallowedFlags(exampleFlags(), strings.Fields(line)); len(got) != want {
			t.Errorf("%s: %d values look like flags, want %d", line, len(got), want)
		}
	}
}

func FuzzSwallowedFlags(f *testing.F) {
	f.Add("-ru --dry-run -ä --exclude")
	f.Fuzz(func(t *testing.T, line string) {
		for _, s := range swallowedFlags(exampleFlags(), strings.Fields(line)) {
			if s.flag.NoOptDefVal != "" || !strings.Contains(line, s.value) {
				t.Errorf("%q: --%s has swallowed %q", line, s.flag.Name, s.value)
			}
		}
	})
}
