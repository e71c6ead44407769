package cli

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// FlagError returns the error for flags that cannot be parsed.
func (a *App) FlagError(cmd *cobra.Command, err error) error {
	a.Command = cmd
	onlyHasSubcommands := cmd.HasSubCommands() && cmd.Use == cmd.Name()
	isGroup := !cmd.HasParent() || onlyHasSubcommands
	if args := cmd.Flags().Args(); isGroup && len(args) > 0 {
		return a.UnknownCommand(cmd, args[0], args[1:]...)
	}
	failed := "" // the flag whose value is missing or invalid
	var about interface{ GetFlag() *pflag.Flag }
	if errors.As(err, &about) {
		failed = about.GetFlag().Name
	}
	if misread := a.lookalikeError(func(flag string, certain bool) bool { return certain || flag == failed }); misread != nil {
		return misread
	}
	message := err.Error()
	advice := a.seeHelp()
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		name := invalid.GetFlag().Name
		message = fmt.Sprintf("--%s: %s", name, invalid.Unwrap())
		if !strings.Contains(message, strconv.Quote(invalid.GetValue())) {
			message = fmt.Sprintf("--%s %q: %s", name, invalid.GetValue(), invalid.Unwrap())
		}
		if name != "output" || cmd.Flag("out") == nil {
			return Usagef("%s", message)
		}
		advice = "specify the file name after the URL or with -O"
	}
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		typed := "--" + unknown.GetSpecifiedName()
		if unknown.GetSpecifiedShortnames() != "" {
			typed = typed[1:]
			message = "unknown flag: " + typed // the rest of the argument may be a secret
		}
		all := a.foreignFlags()
		if i := slices.IndexFunc(all, func(f foreignFlag) bool { return f.typed == typed }); i >= 0 {
			advice = all[i].advice
		}
	}
	return a.foreignError(message, advice)
}
