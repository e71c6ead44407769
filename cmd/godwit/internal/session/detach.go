package session

import (
	"runtime"
	"slices"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
)

// ThenDoesNotRun is the warning of a command with --then that has nothing to send to the background.
const ThenDoesNotRun = "skipping --then command: no job was started"

// Detach has the flags that send the work of a command to the background.
type Detach struct {
	// On reports that the command does not wait for its work.
	On   bool
	then string
}

// Add adds the flags.
func (d *Detach) Add(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.BoolVar(&d.On, "detach", false, "exit immediately and continue in the background")
	fs.StringVar(&d.then, "then", "", "with --detach, run this shell `command` when the job finishes; the result is in $GODWIT_STATUS")
}

// HasThen reports whether the command has --then.
func (d *Detach) HasThen() bool { return d.then != "" }

// CheckDetach returns an error if the flags of [Detach] do not fit the others.
func (t *Target) CheckDetach() error {
	switch {
	case !t.Detach.HasThen():
	case len(t.Servers) > 0:
		return cli.WithAdvice(cli.Usagef("--then cannot be used with --server"),
			"Use --webhook, or a completion group with --exec.")
	case !t.Detach.On:
		return cli.Usagef("--then requires --detach; in the foreground, use the shell instead: godwit … && COMMAND")
	}
	return nil
}

// onDesktop reports whether a person has typed the command into a terminal of a desktop.
func onDesktop(a *cli.App) bool {
	isSet := func(name string) bool {
		value, _ := a.Lookup(name)
		return value != ""
	}
	if !slices.ContainsFunc([]any{a.Stdin, a.Stdout, a.Stderr}, cli.IsTerminal) {
		return false
	}
	if runtime.GOOS == "darwin" {
		return !isSet("SSH_CONNECTION")
	}
	return isSet("DISPLAY") || isSet("WAYLAND_DISPLAY")
}
