package create

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

func newSyncSet(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "set NAME",
		Short: "Change the settings of a sync",
		Long: `Change the given settings. Other settings, the index and the history are kept, and no run is started.
A repeatable flag such as --exclude replaces the whole list. If the sync deletes or moves files,
removing an exclusion requires --unset exclude.

To change the source, a key, a certificate or a proxy, use 'godwit sync create --replace'.`,
		Example: `  godwit sync set nightly --cron '0 4 * * *' --server http://127.0.0.1:7480
  godwit sync set photos --exclude '*.tmp' --unset delete`,
		Args: cli.Arguments(1, 1),
	}
	c := &syncCommand{command: newCommand(a, setCmd, cmd)}
	c.connector.onlyGivenLogins = true
	cmd.RunE = c.handler(func(ctx context.Context, args []string) error {
		if err := cmp.Or(c.checkSchedule(), c.syncs.checkEmptyValues()); err != nil {
			return err
		}
		if len(c.notifyRun) > 0 && c.local() {
			a.Warn(cli.NotifyWithoutServer)
		}
		return c.Target.With(ctx, a, func(s *session.Session) error {
			if err := s.ResolveSyncs(ctx, args); err != nil {
				return err
			}
			return c.setSync(ctx, s, args[0])
		})
	})
	return cmd
}

func (c *syncCommand) setSync(ctx context.Context, s *session.Session, name string) error {
	old, err := s.Sync(ctx, name)
	if err != nil {
		return err
	}
	fields, err := c.changedFields(old.GetTemplate())
	if err != nil {
		return err
	}
	values, err := c.newValues(ctx, old)
	if err != nil {
		return err
	}
	if err := c.checkDestruction(old, values, fields); err != nil {
		return err
	}
	m, err := s.UpdateSync(ctx, values, fields...)
	if err != nil {
		return err
	}
	c.printChanges(old, m)
	c.printSecret(m)
	return progress.PrintSync(c.App, m)
}

// newValues builds the updated settings for an existing sync from the flags.
func (c *syncCommand) newValues(ctx context.Context, old *pb.Sync) (*pb.Sync, error) {
	source := old.GetTemplate().GetSource()
	from := storedOperand(source)
	to := storedOperand(old.GetTemplate().GetDestination())
	if err := cmp.Or(c.checkSide(&c.source, from), c.checkSide(&c.destination, to)); err != nil {
		return nil, err
	}
	setsLogin := c.isTyped("user") || c.isTyped("header")
	usesServer := from.Scheme().HasHost() || to.Scheme().HasHost()
	if setsLogin && !usesServer {
		return nil, cli.Usagef("--user and --header require a source or destination on a server")
	}
	m, err := c.syncs.settings()
	if err != nil {
		return nil, err
	}
	m.Name = old.GetName()
	m.Every = optionalDuration(c.every)
	m.Cron = c.cron
	if m.Template, err = c.requests.build(folders, &file{operands: &operands{from: from, to: to}}); err != nil {
		return nil, err
	}
	if m.Filter, err = c.selector.filter(ctx, source); err != nil {
		return nil, err
	}
	if err := c.selector.checkPatterns(m.GetFilter(), source); err != nil {
		return nil, err
	}
	return m, c.syncs.addFolderSettings(ctx, m, from, to)
}

func storedOperand(at *pb.Endpoint) operand {
	op := operandAt(at.GetUrl())
	op.remote = at.GetRemote()
	return op
}

// printChanges prints the settings that changed, including those changed as a side effect.
func (c *syncCommand) printChanges(old, now *pb.Sync) {
	old.HiddenSettings = nil // update responses omit this field
	if text := progress.SettingsOnlyIn(old, now); text != "" {
		fmt.Fprintln(c.App.Stderr, "Dropped:", text)
	}
	if text := progress.SettingsOnlyIn(now, old); text != "" {
		fmt.Fprintln(c.App.Stderr, "Set:", text)
	}
	if client.SyncActive(old) || old.GetStatus() == pb.Sync_NEEDS_APPROVAL {
		fmt.Fprintf(c.App.Stderr, "Run %d will be canceled if this change affects which files are copied, replaced or deleted.\n", old.GetRun())
	}
}
