package manage

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

const outcomeWords = "new, changed, repaired, adopted, unchanged, deleted, skipped, vanished, unstable or failed"

// entriesCommand sets up a command that takes a sync name and prints that sync's entries.
func entriesCommand(a *cli.App, cmd *cobra.Command, work func(context.Context, *session.Session, string) error) *cobra.Command {
	var t session.Target
	t.Add(cmd)
	a.Format = cli.Table
	cli.AddWord(cmd, &a.Format, "output", "o", "output format; json prints one object per line", cli.Table, cli.JSON, cli.YAML, cli.CSV)
	cmd.Args = cli.Arguments(1, 1)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return t.With(cmd.Context(), a, func(s *session.Session) error {
			if err := s.ResolveSyncs(cmd.Context(), args); err != nil {
				return err
			}
			return work(cmd.Context(), s, args[0])
		})
	}
	return cmd
}

func newSyncReport(a *cli.App) *cobra.Command {
	var only []string
	var number int32
	cmd := entriesCommand(a, &cobra.Command{
		Use:   "report NAME",
		Short: "List the result for each file in a run",
		Long: `List the result for each file in the last run, not counting dry runs. Earlier runs record only files
that were copied, deleted or removed, or that failed. Use 'godwit sync history' to find run numbers.`,
		Example: `  godwit sync report nightly --only failed
  godwit sync report nightly --run 12 --only deleted
  godwit sync report nightly -o csv > report.csv`,
	}, func(ctx context.Context, s *session.Session, name string) error {
		outcomes := make([]pb.SyncEntry_Outcome, len(only))
		for i, word := range only {
			outcomes[i] = cli.Enum[pb.SyncEntry_Outcome](pb.SyncEntry_Outcome_value, word)
			if outcomes[i] == 0 {
				return cli.Usagef("invalid --only value %q: must be one of %s", word, outcomeWords)
			}
		}
		m, err := s.Sync(ctx, name)
		if err != nil {
			return err
		}
		run := reportedRun(m.GetRuns(), number)
		noteRun(a, m, run, number != 0)
		entries := s.SyncRunEntries(ctx, name, cmp.Or(number, run.GetRun()), outcomes...)
		return progress.PrintSyncEntries(a, m.GetArchiveDir() != "", entries)
	})
	cmd.Flags().Int32Var(&number, "run", 0, "show the run with this `number`")
	cmd.Flags().StringSliceVar(&only, "only", nil, "list only these `outcomes`: "+outcomeWords)
	return cmd
}

func newSyncVerify(a *cli.App) *cobra.Command {
	var content bool
	cmd := entriesCommand(a, &cobra.Command{
		Use:   "verify NAME",
		Short: "Verify the destination against the sync index",
		Long: `Compare the destination with the sync index and list missing or modified files. The source is not
accessed. The exit code is 7 if any file differs. The next run repairs such files.`,
		Example: "  godwit sync verify nightly --content",
	}, func(ctx context.Context, s *session.Session, name string) error {
		checked := 0
		differ := 0
		unread := 0
		err := progress.PrintSyncEntries(a, false, func(yield func(*pb.SyncEntry, error) bool) {
			for entry, err := range s.VerifySync(ctx, name, content) {
				checked++
				switch entry.GetOutcome() {
				case pb.SyncEntry_UNCHANGED:
				case pb.SyncEntry_SKIPPED:
					unread++
				default:
					differ++
					if !yield(entry, err) {
						return
					}
				}
			}
		})
		if unread > 0 {
			a.Warn(fmt.Sprintf("%d of the files had no checksum in the index and were compared by version only", unread))
		}
		switch {
		case err != nil:
			return err
		case differ > 0:
			return &cli.Error{
				Code:    cli.CodeSomeFailed,
				Message: fmt.Sprintf("%d of %s differed from the index or could not be checked", differ, cli.Counted(checked, "file", "files")),
			}
		case a.Format == cli.Table:
			fmt.Fprintf(a.Stdout, "%s: %s verified\n", cli.Printable(name), cli.Counted(checked, "file", "files"))
		}
		return nil
	})
	cmd.Flags().BoolVar(&content, "content", false, "also read each file and compare its checksum")
	return cmd
}
