package manage

import (
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

func newSyncHistory(a *cli.App) *cobra.Command {
	return newSyncVerb(a, session.Verb[*pb.Sync]{
		Use:     "history NAME",
		Short:   "List the runs of a sync, newest first",
		Example: "  godwit sync history nightly\n  godwit sync report nightly --run 12 --only deleted",
		Do:      (*session.Session).Sync,
		Print: func(a *cli.App, m *pb.Sync) error {
			return a.Print(m, func(w io.Writer) { runTable(a, w, m.GetRuns()) })
		},
	})
}

func runTable(a *cli.App, w io.Writer, runs []*pb.SyncRun) {
	table := a.NewTable(w, 3, syncColors)
	table.AddTitles("RUN", "STARTED", "TOOK", "STATUS", "FILES")
	for _, run := range runs {
		took := "-"
		if run.GetFinishTime() != nil {
			took = cli.ShortDuration(run.GetFinishTime().AsTime().Sub(run.GetRunTime().AsTime()))
		}
		status := progress.SyncStatus(&pb.Sync{Status: run.GetStatus(), DryRun: run.GetDryRun()})
		table.Add(fmt.Sprint(run.GetRun()), cli.Stamp(run.GetRunTime()), took, status, runChanges(run))
	}
	table.Print(w)
}

// runChanges formats a run's change and failure counts.
func runChanges(run *pb.SyncRun) string {
	c := run.GetCounts()
	count := func(n int32, word string) string { return cli.CountedIf(int(n), word) }
	return cli.OrDash(cli.JoinParts(
		count(c.GetNew(), "new"),
		count(c.GetChanged(), "changed"),
		count(c.GetRepaired(), "repaired"),
		count(c.GetDeleted(), "deleted"),
		count(c.GetRemoved(), "removed"),
		cli.CountedIfAny(c.GetRenamedFolders(), "renamed folder", "renamed folders"),
		count(c.GetFailed(), "failed"),
		run.GetError().GetCode(),
	))
}

// reportedRun returns the run with the given number or, if number is 0, the last finished run that was not a dry run.
// It returns nil if there is no such run.
func reportedRun(runs []*pb.SyncRun, number int32) *pb.SyncRun {
	i := slices.IndexFunc(runs, func(run *pb.SyncRun) bool {
		return run.GetRun() == number || (number == 0 && !run.GetDryRun() && run.GetFinishTime() != nil)
	})
	if i < 0 {
		return nil
	}
	return runs[i]
}

// noteRun tells the user which run a report shows if it is not the latest one, and warns if the report is incomplete.
func noteRun(a *cli.App, m *pb.Sync, run *pb.SyncRun, chosen bool) {
	switch {
	case chosen, len(m.GetRuns()) == 0, run == m.GetRuns()[0]:
	case run == nil && m.GetRuns()[0].GetDryRun():
		fmt.Fprintln(a.Stderr, "Showing the report for a dry run.")
	case run != nil && m.GetRuns()[0].GetDryRun():
		fmt.Fprintf(a.Stderr, "Showing run %d. To see the more recent dry run, use --run %d.\n", run.GetRun(), m.GetRuns()[0].GetRun())
	case run != nil:
		fmt.Fprintf(a.Stderr, "Showing run %d. Run %d has not finished yet.\n", run.GetRun(), m.GetRuns()[0].GetRun())
	}
	if e := run.GetError(); e != nil {
		a.Warn(fmt.Sprintf("run %d stopped: %s [%s]", run.GetRun(), e.GetMessage(), e.GetCode()))
	}
	if n := int(run.GetOmittedFiles()); n > 0 {
		a.Warn("run history is truncated: " + cli.Counted(n, "file", "files") + " omitted; deleted and failed files are recorded first")
	}
}
