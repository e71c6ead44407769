package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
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

func TestSwitchesAfterCurlsO(t *testing.T) {
	for line, want := range map[string]string{
		"-sOL": "L s", "-OJ": "J", "-LOJ": "J L", "-OJLs": "J L s", "-Os": "s", "-OL -OJ": "J L", "-OL -Oa": "L O=a",
		"-OL#": "refused", "-OLi": "refused", "-OR": "refused",
		"-O -J": "J", "-sO -LJ": "J L s", "-O -L -O a": "L O=a", "-O -i a": "refused", "--out -L": "refused", "-O --user a": "refused",
		"-OLC-": "refused", "-OC-": "refused", "-OLC -": "refused", "-O -C -": "refused",
		"-OC": "O=C", "-OC-1": "O=C-1", "-OLC-a.zip": "O=LC-a.zip", "-O LC-": "O=LC-", "-O -": "O=-", "-O -L.txt": "O=-L.txt", "-O=-L": "O=-L",
		"-Oout.bin": "O=out.bin", "-Olog": "O=log", "-Osvg": "O=svg", "-Of4": "O=f4", "-O6": "O=6", "-OLICENSE": "O=LICENSE",
		"-sO-": "O=- s", "-O=L": "O=L", "-O L": "O=L", "--out=J": "O=J", "-uann": "u=ann", "-uL": "u=L",
	} {
		a := &App{Command: &cobra.Command{Use: "get"}, Args: strings.Fields(line)}
		flags := a.Command.Flags()
		flags.StringP("out", "O", "", "")
		flags.StringP("user", "u", "", "")
		flags.StringP("input-file", "i", "", "")
		for _, letter := range []string{"J", "L", "s"} {
			flags.BoolP("switch-"+letter, letter, false, "")
		}
		if err := flags.Parse(a.Args); err != nil {
			t.Fatal(err)
		}
		err := a.checkSwallowed()
		var set []string
		flags.VisitAll(func(f *pflag.Flag) {
			if f.Changed || f.Value.String() != f.DefValue {
				set = append(set, strings.TrimSuffix(f.Shorthand+"="+f.Value.String(), "=true"))
			}
		})
		slices.Sort(set)
		if err != nil {
			set = []string{"refused"}
		}
		if got := strings.Join(set, " "); got != want {
			t.Errorf("%s: got %q and %v, want %q", line, got, err, want)
		}
	}
}

func TestRepeatedO(t *testing.T) {
	for line, want := range map[string]Out{
		"-O http://h/a -LO ftp://h/b": {URLs: []string{"http://h/a", "ftp://h/b"}},
		"-O http://h/a -OL":           {URLs: []string{"http://h/a"}},
		"-O -L -O http://h/a":         {URLs: []string{"http://h/a"}},
		"-O http://h/a -O b":          {Path: "b", URLs: []string{"http://h/a"}},
		"-O a -O b":                   {Path: "b"},
		"-O s3://bucket/key":          {Path: "s3://bucket/key"},
		"-O remote:a":                 {Path: "remote:a"},
		"-O example.com/a":            {Path: "example.com/a"},
	} {
		var got Out
		a := &App{Command: &cobra.Command{Use: "get"}, Args: strings.Fields(line)}
		a.Command.Flags().VarP(&got, "out", "O", "")
		a.Command.Flags().BoolP("location", "L", false, "")
		if err := a.Command.Flags().Parse(a.Args); err != nil {
			t.Fatal(err)
		}
		if err := a.checkSwallowed(); err != nil || got.Path != want.Path || !slices.Equal(got.URLs, want.URLs) {
			t.Errorf("%s: got %+v and %v, want %+v", line, got, err, want)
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
