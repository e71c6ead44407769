package create

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"godwit/cmd/godwit/cli"
	"godwit/transfer/syncs"
)

// refuseGuessedCommand fails if the two arguments of sync are meant as a subcommand and the name of a sync. The
// first is then no local folder, and either a usual word for a subcommand or followed by a sync that exists.
func (c *syncCommand) refuseGuessedCommand(ctx context.Context, word, name string) error {
	if syncs.CheckName(word) != nil || syncs.CheckName(name) != nil {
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
		hint = fmt.Sprintf("did you mean '%s'?", line)
	}
	return cli.Usagef("there is no command or folder %q; %s", word, hint)
}

func (c *syncCommand) syncExists(ctx context.Context, name string) bool {
	s, err := c.Target.Session(ctx, c.App)
	if err == nil {
		_, err = s.Sync(ctx, name)
	}
	return err == nil
}
