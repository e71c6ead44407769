//go:build integration || race

package systemtest

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"godwit/cmd/godwit/internal/cli"
)

// TestReleasedSurfaceOfVariables checks that a released variable applies to the same released commands as before.
func TestReleasedSurfaceOfVariables(t *testing.T) {
	const list = "../testdata/released/surface.txt"
	names := matchesIn(t, "flag", list, `(?m)^flag [a-z -]+? --(\S+)`)
	flags := matchesIn(t, "godwit", list, `(?m)^flag godwit ([a-z -]+? --\S+)`)
	// The upgrade notes say that GODWIT_MEMORY_BUDGET also applies to commands.
	names = slices.DeleteFunc(names, func(name string) bool { return name == "flag memory-budget" })
	a := &cli.App{Lookup: func(string) (string, bool) { return "1", true }}
	root := newRoot(a)
	for _, path := range matchesIn(t, "godwit", list, `(?m)^command godwit ([a-z -]+)$`) {
		cmd, _, _ := root.Find(strings.Fields(path)[1:])
		cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
			_, applies := a.LookupFor(cmd)(cli.EnvVariable(f.Name))
			if applies && slices.Contains(names, "flag "+f.Name) && !slices.Contains(flags, path+" --"+f.Name) {
				t.Errorf("%s would change '%s'; add the flag to withoutVariable in package cli", cli.EnvVariable(f.Name), path)
			}
		})
	}
}

func TestVersionIgnoresAnArgument(t *testing.T) {
	var out strings.Builder
	if code := run(t.Context(), []string{"--version", "short"}, nil, &out, &out); code != 0 {
		t.Errorf("exit code %d: %s", code, out.String())
	}
}

func TestReleasedCommandLines(t *testing.T) {
	t.Setenv("GODWIT_DRY_RUN", "1")
	t.Setenv("GODWIT_EXCLUDE", "x")
	playSituations(t, []situation{
		{
			name:     "variables for sync",
			before:   "a/x=1",
			commands: "put a/x s3://one/; get s3://one/x y; cp y z; get -r s3://one/ b; sync a c",
			after:    "a/x=1 s3://one/x=1 y=1 z=1 b/x=1",
		},
		{
			name:     "later forms obey the dry run",
			before:   "a/v=1 a/w=2",
			commands: "cp -r a b; cp -r a/v c; cp a/v a/w d/; cp a/v* e/; cp -r a/* f/; mv a/v g; rm -r --yes a",
		},
		{
			name:     "the flag comes before the variable",
			before:   "a/v=1",
			commands: "cp -r --dry-run=false a b",
			after:    "a/v=1 b/v=1",
		},
		{
			name:     "the connections of aria2",
			before:   "s3://one/x=1",
			commands: "get -x 16 s3://one/x",
			says:     "use --connections 16",
			after:    "s3://one/x=1 x=1",
		},
	})
}
