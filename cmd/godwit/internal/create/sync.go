package create

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// syncCommand implements "godwit sync" and its create and set subcommands.
type syncCommand struct {
	*command
}

// NewSync returns the "sync" command, which copies a folder, with its create, set and run subcommands.
func NewSync(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "sync SRC DST",
		Short: "Copy new and changed files between folders; run again to resume",
		Long: `Copy new and changed files from the folder SRC into the folder DST. Each can be a path, a URL,
REMOTE:PATH, or USER@HOST:PATH for SFTP. Nothing is deleted without --delete or --remove-source.

Trailing slashes are ignored. If a folder is named like a subcommand, prefix it with ./, as in ./ls.

To resume after an interruption or a crash, run the same command again. Later runs copy only what
has changed. Running it with different options updates the same sync.

The exit code is 0 if DST contains every selected file that was in SRC when the command started,
4 if SRC does not exist, 5 if all files were copied but deletions need approval, and 7 if files
failed or folders could not be listed.`,
		Example: `  godwit sync s3://data/2026/ /srv/data/
  godwit sync sftp://partner.example.com/out/ lake:incoming/ --include '*.csv'
  godwit sync /srv/out/ s3://backup/out/ --delete --dry-run
  godwit sync create nightly https://example.com/pub/ /srv/mirror/ --cron '0 3 * * *' \
    --server http://127.0.0.1:7480`,
		Args: func(cmd *cobra.Command, args []string) error { return checkSyncArguments(a, cmd, args) },
	}
	c := &syncCommand{command: newCommand(a, syncCmd, cmd)}
	cmd.RunE = c.handler(func(ctx context.Context, args []string) error {
		return submit.SyncResult(c.syncFolders(ctx, args))
	})
	cmd.AddCommand(newSyncCreate(a), newSyncSet(a), newSyncRun(a))
	return cmd
}

func (c *syncCommand) syncFolders(ctx context.Context, args []string) error {
	if err := c.refuseGuessedCommand(ctx, args[0], args[1]); err != nil {
		return err
	}
	want, err := c.syncs.build(ctx, args[0], args[1])
	if err != nil {
		return err
	}
	tuneCollector(longList) // like a list, a sync creates much garbage but has a small live heap
	return c.Target.With(ctx, c.App, func(s *session.Session) error {
		c.locator.warnOfMissingColon(ctx, s, args[1])
		if cli.IsTerminal(c.App.Stdin) {
			if err := c.confirmReversal(ctx, s, want); err != nil {
				return err
			}
		}
		return submit.RunSync(ctx, &c.Runner, s, want)
	})
}

func newSyncCreate(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create NAME SRC DST",
		Short: "Create a named sync, optionally with a schedule",
		Long: `Create a named sync. With --server, the first run starts immediately, or at the first scheduled
time if --cron is set. Without --server, start each run with 'godwit sync run NAME'.

Use --dry-run to show what a run would do without creating the sync.`,
		Example: `  godwit sync create photos ~/photos/ s3://backup/photos/
  godwit sync create nightly https://example.com/pub/ /srv/mirror/ --delete --cron '0 3 * * *' \
    --webhook https://example.com/hook --server http://127.0.0.1:7480`,
		Args: cli.Arguments(3, 3),
	}
	c := &syncCommand{command: newCommand(a, createCmd, cmd)}
	cmd.RunE = c.handler(c.createSync)
	return cmd
}

func (c *syncCommand) createSync(ctx context.Context, args []string) error {
	if args[0] == "" {
		return cli.Usagef("NAME must not be empty")
	}
	if err := c.checkSchedule(); err != nil {
		return err
	}
	want, err := c.syncs.build(ctx, args[1], args[2])
	if err != nil {
		return err
	}
	want.Name = args[0]
	a := c.App
	return c.Target.With(ctx, a, func(s *session.Session) error {
		c.locator.warnOfMissingColon(ctx, s, args[2])
		if want.GetDryRun() {
			return submit.RunSync(ctx, &c.Runner, s, want)
		}
		want.Every = optionalDuration(c.every)
		want.Cron = c.cron
		runNow := !c.local() && c.cron == ""
		var old *pb.Sync
		if c.replace {
			old, _ = s.Sync(ctx, args[0]) // the sync may be new
		}
		m, err := s.CreateSync(ctx, &pb.CreateSyncRequest{Sync: want, Replace: c.replace, Run: runNow})
		if err != nil {
			if cli.Describe(err).GetCode() == string(errcode.IDConflict) && !c.replace {
				return cli.WithAdvice(err, "Choose a different name, update the sync with '"+c.App.CommandLine("sync", "set", args[0])+"', or overwrite it with --replace.")
			}
			return err
		}
		c.warnOfDropped(ctx, s, old)
		c.printSecret(m)
		if c.local() && a.Format == cli.Table {
			fmt.Fprintf(a.Stderr, "To start a run: %s\n", c.App.CommandLine("sync", "run", m.GetName()))
		}
		return progress.PrintSync(a, m)
	})
}

func (c *syncCommand) checkSchedule() error {
	scheduled := c.every != 0 || c.cron != ""
	if scheduled && c.local() {
		return cli.WithAdvice(cli.Usagef("--every and --cron require --server"),
			"To schedule runs without a server, use cron or a systemd timer.")
	}
	return nil
}

// warnOfDropped warns about settings of the old sync that are missing from the sync that replaces it. old may be nil.
func (c *syncCommand) warnOfDropped(ctx context.Context, s *session.Session, old *pb.Sync) {
	isDryRunOfRealSync := old.GetDryRun() && !old.GetOnlyDryRuns() // a dry run stores no settings
	if old == nil || isDryRunOfRealSync {
		return
	}
	now, err := s.Sync(ctx, old.GetName())
	if dropped := progress.SettingsOnlyIn(old, now); err == nil && dropped != "" {
		c.App.Warn("--replace removed " + dropped + "; use 'godwit sync set' to change individual settings")
	}
}

func (c *syncCommand) printSecret(m *pb.Sync) {
	if secret := m.GetWebhook().GetSecret(); secret != "" && c.App.Format == cli.Table {
		fmt.Fprintf(c.App.Stderr, "Webhook signing secret: %s\n", secret)
	}
}

// runFailed starts a run that retries the failed files.
func (c *command) runFailed(ctx context.Context, s *session.Session, name string) (*pb.Sync, error) {
	if len(c.filesFrom) > 0 {
		return nil, cli.Usagef("--failed cannot be used with --files-from")
	}
	last, err := s.Sync(ctx, name)
	if err != nil {
		return nil, err
	}
	if last.GetStatus() == pb.Sync_COMPLETED && !last.GetDryRun() {
		return nil, cmp.Or(c.checkEarlierFailures(ctx, s, last), submit.ErrNoFailures)
	}
	m, err := s.RunSyncFailed(ctx, name, c.sync.GetDryRun())
	if n := int(last.GetPendingDeletions()); err == nil && n > 0 {
		c.App.Warn("a full run is required to delete the " + cli.Counted(n, "file", "files") + " left by the last run: " + c.App.CommandLine("sync", "run", name))
	}
	return m, err
}

func newSyncRun(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "run NAME",
		Short: "Start a run and show its progress, finishing any earlier run first",
		Example: `  godwit sync run nightly
  godwit sync run nightly --dry-run
  godwit sync run nightly --failed
  echo 2026/a.csv | godwit sync run inbox --files-from - --server http://127.0.0.1:7480 --detach`,
	}
	c := assemble(newInvocation(a))
	fs := cmd.Flags()
	fs.BoolVar(&c.sync.DryRun, "dry-run", false, "show what would be done without making changes")
	failed := fs.Bool("failed", false, "copy only the files that failed in the last run")
	fs.StringArrayVar(&c.filesFrom, "files-from", nil,
		"copy only the paths listed in this `file`, without listing SRC; - for standard input (repeatable)")
	fs.BoolVar(&c.from0, "from0", false, "entries in --files-from are NUL-terminated")
	return submit.SyncCommand(&c.Runner, cmd, true, func(s *session.Session, ctx context.Context, name string) (*pb.Sync, error) {
		if *failed {
			return c.runFailed(ctx, s, name)
		}
		if len(c.filesFrom) == 0 {
			return s.RunSync(ctx, name, c.sync.GetDryRun())
		}
		m, err := s.Sync(ctx, name)
		if err != nil {
			return nil, err
		}
		lines, err := c.selector.readPaths()
		if err != nil {
			return nil, err
		}
		source := m.GetTemplate().GetSource()
		if lines, err = withoutURLs(source, lines); err != nil {
			return nil, err
		}
		prefixes, err := remotePrefixes(ctx, s, source, lines)
		if err != nil {
			return nil, err
		}
		paths := listedPaths(lines, append(prefixes, outsidePrefixes(place.Of(source.GetUrl()))...))
		if len(paths) == 0 {
			return nil, submit.ErrNoPaths
		}
		if err := c.selector.checkPatterns(&pb.SyncFilter{Files: paths}, source); err != nil {
			return nil, err
		}
		if m.GetPaused() && !c.sync.GetDryRun() {
			// The sync stays paused, and the paths are queued until it is resumed. Programs use --files-from to report
			// new files, and such a report should neither resume the sync nor be lost.
			c.App.Warn("sync is paused: the files are queued until you run " + c.App.CommandLine("sync", "resume", name))
		}
		return s.RunSyncFiles(ctx, name, paths, c.sync.GetDryRun())
	})
}
