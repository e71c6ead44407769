package progress

import (
	"cmp"
	"fmt"
	"io"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// SyncCounts formats a run's outcome counts. Rare outcomes are omitted if their count is zero.
func SyncCounts(c *pb.SyncCounts) string {
	rare := func(n int32, word string) string { return cli.CountedIf(int(n), word) }
	return cli.JoinParts(
		fmt.Sprintf("%d new, %d changed", c.GetNew(), c.GetChanged()), rare(c.GetRepaired(), "repaired"), rare(c.GetAdopted(), "adopted"),
		fmt.Sprintf("%d unchanged, %d deleted", c.GetUnchanged(), c.GetDeleted()), skipped(c), rare(c.GetVanished(), "vanished"),
		rare(c.GetUnstable(), "unstable"), fmt.Sprintf("%d failed", c.GetFailed()))
}

// skipped returns the number of skipped files with their causes, or "" if there are none.
func skipped(c *pb.SyncCounts) string {
	total := cli.CountedIf(int(c.GetSkipped()), "skipped")
	causes := cli.JoinParts(
		cli.CountedIfAny(c.GetSkippedLinks(), "link", "links"),
		cli.CountedIf(int(c.GetSkippedSpecial()), "special"),
		cli.CountedIf(int(c.GetSkippedArchived()), "archived"),
	)
	if causes == "" {
		return total
	}
	kept := c.GetSkipped() - c.GetSkippedLinks() - c.GetSkippedSpecial() - c.GetSkippedArchived()
	return total + " (" + cli.JoinParts(causes, cli.CountedIf(int(kept), "kept")) + ")"
}

// OtherSyncCounts formats a run's additional nonzero counts, those not covered by [SyncCounts], with a leading
// semicolon. It returns "" if there are none.
func OtherSyncCounts(m *pb.Sync) string {
	c := m.GetCounts()
	removed := "removed from the source"
	if m.GetArchiveDir() != "" {
		removed = "moved to the archive folder"
	}
	renamed := "renamed"
	if m.GetDryRun() {
		removed = "would be " + removed
		renamed = "would be " + renamed
	}
	var compared string
	if n := m.GetProgress().GetBytesCompared(); n > 0 {
		compared = cli.HumanBytes(n) + " downloaded for comparison"
	}
	list := cli.JoinParts(
		cli.CountedIf(int(c.GetExtra()), "extra"),
		cli.CountedIf(int(c.GetVerified()), "verified"),
		cli.CountedIf(int(c.GetRemoved()), removed),
		cli.CountedIf(int(c.GetRenamed()), renamed),
		cli.CountedIfAny(c.GetRenamedFolders(), "folder renamed with all its files", "folders renamed with all their files"),
		compared,
	)
	if list != "" {
		return "; " + list
	}
	return ""
}

// SyncSummary returns the final summary line for a run, prefixed with label.
func SyncSummary(label string, m *pb.Sync) string {
	line := cli.Printable(label) + ": " + SyncCounts(m.GetCounts())
	if n := int(m.GetUnlistedFolders()); n > 0 {
		line += ", " + cli.Counted(n, "folder", "folders") + " with errors"
	}
	if commit := m.GetCommit(); commit != "" {
		line += "; commit " + cli.Printable(commit)
	}
	copied := cli.HumanBytes(m.GetProgress().GetBytesCopied())
	switch {
	case m.GetDryRun():
		return line + "; dry run, " + copied + " would be copied"
	case m.GetFinishTime() == nil, m.GetRunTime() == nil:
		return line + "; " + copied + " copied"
	}
	return line + "; " + copied + " copied in " + cli.ShortDuration(m.GetFinishTime().AsTime().Sub(m.GetRunTime().AsTime()))
}

// PrintSyncFailures writes a line for each error code.
func PrintSyncFailures(w io.Writer, m *pb.Sync) {
	for _, f := range m.GetFailures() {
		others := ""
		if f.GetCount() > 1 {
			others = fmt.Sprintf(" and %d more", f.GetCount()-1)
		}
		fmt.Fprintf(w, "failed: %s%s: %s\n", cli.ShownPath(cmp.Or(string(f.GetRawPath()), f.GetPath())), others, ErrorText(f.GetError()))
	}
}

// SyncStatus returns the status of a sync, with notes on a paused schedule and a dry run.
func SyncStatus(m *pb.Sync) string {
	var paused, dry string
	if m.GetPaused() && m.GetStatus() != pb.Sync_PAUSED {
		paused = "paused"
	}
	if m.GetDryRun() {
		dry = "dry run"
	}
	if notes := cli.JoinParts(paused, dry); notes != "" {
		return cli.Lowered(m.GetStatus()) + " (" + notes + ")"
	}
	return cli.Lowered(m.GetStatus())
}

// SyncEnds formats a sync's source and destination for display.
func SyncEnds(m *pb.Sync) (source, destination string) {
	return cli.ShownPlace(m.GetTemplate().GetSource().GetUrl()), cli.ShownPlace(m.GetTemplate().GetDestination().GetUrl())
}

// PrintSync writes the name and the status of a sync.
func PrintSync(a *cli.App, m *pb.Sync) error {
	return a.Print(m, func(w io.Writer) {
		next := ""
		if m.GetNextRunTime() != nil {
			next = "next run at " + cli.Stamp(m.GetNextRunTime())
		}
		fmt.Fprintf(w, "%s  %s\n", cli.Printable(m.GetName()), cli.JoinParts(SyncStatus(m), next))
	})
}

// AwaitsReturn reports whether a sync with a long retry period is waiting for its source or destination to become
// reachable again.
func AwaitsReturn(m *pb.Sync) bool {
	return m.GetAttentionDeadline() != nil
}
