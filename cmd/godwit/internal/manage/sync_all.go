package manage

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
)

func newSyncPause(a *cli.App) *cobra.Command {
	var all bool
	cmd := new(session.Target).Command(a, &cobra.Command{
		Use:     "pause NAME",
		Short:   "Pause a sync's current run and schedule",
		Example: "  godwit sync pause nightly\n  godwit sync pause --all",
		Args:    submit.NameOrAll(&all),
	}, func(ctx context.Context, s *session.Session, args []string) error {
		if all {
			paused, err := submit.ChangeSyncs(ctx, a, s, runsOrIsScheduled, s.PauseSync)
			return cmp.Or(err, submit.PrintSyncs(a, paused))
		}
		if err := s.ResolveSyncs(ctx, args); err != nil {
			return err
		}
		m, err := s.PauseSync(ctx, args[0])
		if err != nil {
			return err
		}
		return progress.PrintSync(a, m)
	})
	cmd.Flags().BoolVar(&all, "all", false, "pause all syncs that are running or scheduled")
	return cmd
}

// runsOrIsScheduled reports whether a sync is running or has an active schedule.
func runsOrIsScheduled(m *pb.Sync) bool {
	scheduled := m.GetEvery() != nil || m.GetCron() != ""
	runsLater := scheduled && !m.GetPaused()
	return m.GetStatus() == pb.Sync_RUNNING || runsLater
}

// noteActiveSyncs tells a user who paused all transfers that syncs continue.
func noteActiveSyncs(ctx context.Context, a *cli.App, s *session.Session) {
	if a.Structured() {
		return
	}
	for m, err := range s.Syncs(ctx) {
		if err == nil && runsOrIsScheduled(m) {
			fmt.Fprintln(a.Stderr, "Syncs are still running. To pause them too: "+a.CommandLine("sync", "pause", "--all"))
			return
		}
	}
}
