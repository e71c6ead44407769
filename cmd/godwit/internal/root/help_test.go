package root

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/speedtest"
)

// helpOf returns what a command prints for --help or --help-all on a terminal of some columns.
func helpOf(t *testing.T, cmd *cobra.Command, flag string, columns int) string {
	t.Helper()
	var out strings.Builder
	args := append(strings.Fields(cmd.CommandPath())[1:], flag)
	root := New(&cli.App{Stdout: &out, Args: args, Lookup: func(name string) (string, bool) { return fmt.Sprint(columns), name == "COLUMNS" }})
	root.SetArgs(args)
	if err := root.Execute(); err != nil {
		t.Fatalf("%s %s: %v, want the help", cmd.CommandPath(), flag, err)
	}
	return out.String()
}

func TestOnlyTheCalledCommandIsDefined(t *testing.T) {
	for _, cmd := range New(&cli.App{}).Commands() {
		defined := New(&cli.App{Args: []string{cmd.Name()}}).Commands()
		if len(defined) != 1 || defined[0].Name() != cmd.Name() {
			t.Errorf("%s defines %d commands, the first of which is %s", cmd.Name(), len(defined), defined[0].Name())
		}
		if _, kept := cmd.GetFlagCompletionFunc("output"); kept {
			t.Errorf("%s has registered a completion that no shell has asked for", cmd.Name())
		}
	}
}

func forEachCommand(cmd *cobra.Command, visit func(*cobra.Command)) {
	visit(cmd)
	for _, sub := range cmd.Commands() {
		forEachCommand(sub, visit)
	}
}

func checkWidth(t *testing.T, text string, columns int) {
	t.Helper()
	for line := range strings.SplitSeq(text, "\n") {
		if n := utf8.RuneCountInString(line); n > columns {
			t.Errorf("a line has %d columns, want at most %d: %s", n, columns, line)
		}
	}
}

var flagRow = regexp.MustCompile(`(?m)^  (?:-\w,|   ) --([\w.-]+)`)

// flagsIn returns the flags that have a row in a help page.
func flagsIn(page string) map[string]bool {
	flags := map[string]bool{}
	for _, m := range flagRow.FindAllStringSubmatch(page, -1) {
		flags[m[1]] = true
	}
	return flags
}

func TestHelpOfEveryCommand(t *testing.T) {
	speedtest.Slow(t)
	if speedtest.Fork(t) {
		return
	}
	forEachCommand(New(&cli.App{}), func(cmd *cobra.Command) {
		short := helpOf(t, cmd, "--help", 200)
		all := helpOf(t, cmd, "--help-all", 200)
		checkWidth(t, short+all, 100)
		if n := strings.Count(short, "\n"); n > 50 {
			t.Errorf("%s --help has %d lines, want at most 50: choose its common flags", cmd.CommandPath(), n)
		}
		inShort := flagsIn(short)
		inAll := flagsIn(all)
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && !strings.HasPrefix(f.Name, "help") && !inAll[f.Name] {
				t.Errorf("%s --help-all lacks --%s", cmd.CommandPath(), f.Name)
			}
			if inAll[f.Name] && !inShort[f.Name] && !strings.Contains(short, "--help-all") {
				t.Errorf("%s --help lacks --%s and does not mention --help-all", cmd.CommandPath(), f.Name)
			}
		})
		for _, sub := range cmd.Commands() {
			if sub.Hidden {
				continue
			}
			row := "\n  " + sub.Name() + " "
			inList := regexp.MustCompile(`[:,] +` + sub.Name() + `[,\n]`)
			if !strings.Contains(short, row) && (cmd.HasParent() || !inList.MatchString(short)) {
				t.Errorf("%s --help lacks the command %s", cmd.CommandPath(), sub.Name())
			}
			if !strings.Contains(all, row) {
				t.Errorf("%s --help-all does not describe the command %s", cmd.CommandPath(), sub.Name())
			}
		}
	})
}

func TestHelpFitsANarrowTerminal(t *testing.T) {
	root := New(&cli.App{})
	for _, name := range []string{"get", "put", "sync", "serve"} {
		cmd, _, _ := root.Find([]string{name})
		checkWidth(t, helpOf(t, cmd, "--help", 80)+helpOf(t, cmd, "--help-all", 80), 80)
	}
}
