package session

import (
	"runtime"
	"slices"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
)

// ThenDoesNotRun is the warning printed if --then is set but there is no job to send to the background.
const ThenDoesNotRun = "skipping --then command: no job was started"

// Detach holds the flags that send a command's jobs to the background.
type Detach struct {
	// On reports whether --detach is set.
	On   bool
	then string
}

// Add registers --detach and --then.
func (d *Detach) Add(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.BoolVar(&d.On, "detach", false, "exit immediately and continue in the background")
	fs.StringVar(&d.then, "then", "", "with --detach, run this shell `command` when the job finishes; the result is in $GODWIT_STATUS")
}

// HasThen reports whether the command has --then.
func (d *Detach) HasThen() bool { return d.then != "" }

// CheckDetach returns an error if the [Detach] flags conflict with other flags.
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

// onDesktop reports whether the command is running in a terminal within a desktop session.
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
