package systemtest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
)

// All advice that the scripts and the situations provoke is parsed here. TestAdviceLeadsToSuccess also follows some.

// commandInAdvice matches a command in quotes, or one that follows a colon, up to the end of its clause.
var commandInAdvice = regexp.MustCompile(`(?m)'godwit ([^'\n]*)'|(?::|then) godwit (.*?)(?:[,;] |\)|\.?$)`)

// notToBeAdded matches a flag that the user is told to leave out, and the common start of several flags.
var notToBeAdded = regexp.MustCompile(`(omit|do not use) --[a-z-]+|--[a-z-]+\*`)

// topCommands returns the names of the commands directly below the root.
var topCommands = sync.OnceValue(func() (names []string) {
	for _, c := range newRoot(&cli.App{}).Commands() {
		names = append(names, c.Name())
	}
	return names
})

// commandsIn returns the words of each command that an output advises.
func commandsIn(output string) (all [][]string) {
	for _, m := range commandInAdvice.FindAllStringSubmatch(output, -1) {
		words := strings.Fields(m[1] + m[2])
		isCommand := m[1] != "" // a sentence can begin with the name of the program too
		for _, c := range topCommands() {
			isCommand = isCommand || slices.Index(words, c) == 0
		}
		if isCommand {
			all = append(all, words)
		}
	}
	return all
}

// wrongAdvice returns what is wrong with the commands and flags in the output of a command line.
func wrongAdvice(args []string, output string) (problems []string) {
	if !strings.Contains(output, "godwit ") && !strings.Contains(output, " --") {
		return nil
	}
	root := newRoot(&cli.App{Lookup: noVariables})
	// A flag that the user has typed is no advice, and one in an advised command belongs to that command.
	explained := strings.Join(args, " ")
	for _, words := range commandsIn(output) {
		explained += " " + strings.Join(words, " ")
		words = slices.DeleteFunc(words, func(word string) bool { return word == "--help" })
		if why := wrongCommand(root, words); why != "" {
			problems = append(problems, fmt.Sprintf("godwit %s: %s", strings.Join(words, " "), why))
		}
	}
	owners := flagOwners(root, args)
	for _, m := range advisedFlag.FindAllStringSubmatch(notToBeAdded.ReplaceAllString(output, ""), -1) {
		accepts := func(cmd *cobra.Command) bool { return cmd.Flag(m[1]) != nil }
		if !slices.ContainsFunc(owners, accepts) && !strings.Contains(explained, "--"+m[1]) {
			problems = append(problems, fmt.Sprintf("%s has no flag --%s", owners[0].CommandPath(), m[1]))
		}
	}
	return problems
}

// flagOwners returns the commands whose flags the output of a command line may name. Any command may name a setting
// of the service. One that manages existing work repeats errors that are meant for the command that created the work.
func flagOwners(root *cobra.Command, args []string) []*cobra.Command {
	cmd, _, _ := root.Find(args)
	others := []string{"serve"}
	if cmd.Name() == "status" || (cmd.HasParent() && slices.Contains([]string{"transfer", "sync"}, cmd.Parent().Name())) {
		others = append(others, "get", "put", "sync create")
	}
	owners := []*cobra.Command{cmd}
	for _, path := range others {
		other, _, _ := root.Find(strings.Fields(path))
		owners = append(owners, other)
	}
	return owners
}

func checkPrintedAdvice(t *testing.T, args []string, output string) {
	t.Helper()
	for _, problem := range wrongAdvice(args, output) {
		t.Errorf("the advice for %q does not work: %s\n%s", args, problem, output)
	}
}

// adviceChecker runs scripts, and checks the advice in their logs. Only a verbose log has the output of all commands.
type adviceChecker struct{ *testing.T }

func (adviceChecker) Verbose() bool { return true }

func (c adviceChecker) Run(name string, script func(testscript.T)) {
	c.T.Run(name, func(t *testing.T) { script(adviceChecker{t}) })
}

// loggedCommand matches the line of a script's log that runs godwit. endOfOutput matches what can follow its output.
var (
	loggedCommand = regexp.MustCompile(`^(?:! )?(?:exec|exit \d+) godwit (.*)\n`)
	endOfOutput   = regexp.MustCompile(`(?m)^(#|\[background\]|serve: )`)
)

func (c adviceChecker) Log(args ...any) {
	c.T.Log(args...)
	for step := range strings.SplitSeq(fmt.Sprint(args...), "\n> ") {
		m := loggedCommand.FindStringSubmatch(step)
		if m == nil {
			continue
		}
		words := strings.Fields(m[1])
		stdout, advice, _ := strings.Cut(endOfOutput.Split(step[len(m[0]):], 2)[0], "[stderr]\n")
		if words[0] == "status" {
			advice += stdout
		}
		checkPrintedAdvice(c.T, words, advice)
	}
}

func TestWrongAdvice(t *testing.T) {
	for _, c := range []struct{ command, output, want string }{
		{"get", "failed; pass --cacert FILE, or see 'godwit remote ls'", ""},
		{"get", "omit it: godwit resumes by itself", ""},
		{"ls", "failed; pass --inplace", "godwit ls has no flag --inplace"},
		{"ls", "failed; omit --inplace, or see 'godwit transfer --help'", ""},
		{"ls", "see 'godwit remotes'", "godwit remotes: there is no command remotes"},
		{"status", "  next: godwit transfer redo a", "godwit transfer redo a: there is no command redo"},
		{"status", "  next: godwit sync run a --inplace", "godwit sync run a --inplace: there is no flag --inplace"},
		{"status", "failed; pass --inplace", ""},
	} {
		if got := strings.Join(wrongAdvice([]string{c.command}, c.output), "\n"); got != c.want {
			t.Errorf("%s prints %q: got %q, want %q", c.command, c.output, got, c.want)
		}
	}
}
