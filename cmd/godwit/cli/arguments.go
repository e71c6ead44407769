package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/failure"
	"godwit/transfer/locator"
)

// UnknownCommand names the nearest commands.
func UnknownCommand(cmd *cobra.Command, word string) error {
	cmd.SuggestionsMinimumDistance = 2
	var near []string
	for _, s := range cmd.SuggestionsFor(word) {
		near = append(near, cmd.CommandPath()+" "+s)
	}
	for _, group := range cmd.Commands() {
		if sub, _, err := group.Find([]string{word}); err == nil && sub != group {
			near = append(near, sub.CommandPath())
		}
	}
	hint := ""
	switch {
	case locator.SchemeOf(word).HasHost():
		hint = fmt.Sprintf("; to download it: %s get URL", cmd.CommandPath())
	case len(near) > 0:
		hint = fmt.Sprintf("; did you mean '%s'?", strings.Join(near, "' or '"))
	}
	return failure.Usagef("unknown command %q%s; see '%s --help'", word, hint, cmd.CommandPath())
}

// Group makes a command that only holds others.
func Group(use, short string, example string, subs ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use: use, Short: short, Example: example,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return UnknownCommand(cmd, args[0])
			}
			return failure.Usagef("a command is missing; see '%s --help'", cmd.CommandPath())
		},
	}
	cmd.AddCommand(subs...)
	return cmd
}

// Arguments is a cobra validator whose failure says what was expected.
func Arguments(least, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) < least:
			return failure.Usagef("an argument is missing: %s", cmd.UseLine())
		case most >= 0 && len(args) > most:
			return failure.Usagef("%q is too much: %s", args[most], cmd.UseLine())
		}
		return nil
	}
}
