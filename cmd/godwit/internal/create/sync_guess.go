package create

import (
	"context"
	"errors"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/syncs/plan"
)

// checkSyncArguments requires two folder arguments. A single word is treated as a mistyped subcommand only if no folder
// has that name and it has at least three letters, since shorter words resemble too many commands.
func checkSyncArguments(a *cli.App, cmd *cobra.Command, args []string) error {
	if len(args) != 1 {
		return cli.Arguments(2, 2)(cmd, args)
	}
	word := args[0]
	if _, err := os.Lstat(word); err != nil && len(word) >= 3 && len(cli.SimilarCommands(cmd, word)) > 0 {
		return a.UnknownCommand(cmd, word)
	}
	return cli.Usagef("missing destination: %s", cmd.UseLine())
}

// refuseGuessedCommand returns an error if the two arguments look like an unknown subcommand and a sync name. That is
// the case if word is not a local folder, and either word is a subcommand synonym or name is an existing sync.
func (c *syncCommand) refuseGuessedCommand(ctx context.Context, word, name string) error {
	if plan.CheckName(word) != nil || plan.CheckName(name) != nil {
		return nil
	}
	if _, err := os.Lstat(word); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	cmd := c.App.Command
	if cli.Synonym(cmd, word) == "" && !c.syncExists(ctx, name) {
		return nil
	}
	hint := "see 'godwit sync --help'"
	if similar := cli.SimilarCommands(cmd, word); len(similar) > 0 {
		line := cli.CorrectedCommand(cmd, similar[0], []string{name})
		if word == "retry" {
			line += " --failed"
		}
		hint = c.App.DidYouMean(line)
	}
	return cli.Usagef("unknown command or folder %q; %s", word, hint)
}

func (c *syncCommand) syncExists(ctx context.Context, name string) bool {
	s, err := c.Target.Session(ctx, c.App)
	if err == nil {
		_, err = s.Sync(ctx, name)
	}
	return err == nil
}
