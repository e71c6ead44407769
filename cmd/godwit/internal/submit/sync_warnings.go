package submit

import (
	"context"
	"slices"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/transfer/errcode"
)

// printRunWarnings prints the warnings of a run, and its doubt about skipped links. With --quiet, links that an earlier
// run has skipped too are not mentioned, because cron would mail that every night. The sync keeps its attention.
func (f syncFollower) printRunWarnings(ctx context.Context, m *pb.Sync) {
	links := m.GetCounts().GetSkippedLinks()
	unattended := f.Quiet.Quiet && !cli.IsTerminal(f.App.Stderr) // in a terminal, the doubt counts as seen
	areKnown := unattended && links > 0 && links <= f.knownLinks(ctx, m)
	for _, warning := range m.GetWarnings() {
		if !areKnown || !syncs.IsLinkWarning(warning) {
			f.App.Warn(warning)
		}
	}
	doubt := m.GetAttention()
	if !areKnown && doubt.GetCode() == string(errcode.LinksSkipped) && !slices.Contains(m.GetWarnings(), doubt.GetMessage()) {
		f.App.Warn(doubt.GetMessage())
	}
}

// knownLinks returns the number of links that were skipped in the run before, or 0 if that is unknown. A script
// that copies into a folder for each day has a new sync every night, so other syncs of the source count too. Dry runs
// do not count, because they have not warned.
func (f syncFollower) knownLinks(ctx context.Context, m *pb.Sync) int32 {
	if f.removed != nil && !f.removed.GetDryRun() && m.GetRun() == 1 {
		return f.removed.GetCounts().GetSkippedLinks()
	}
	for number := m.GetRun() - 1; number > max(m.GetRun()-syncs.MaxRuns, 0); number-- {
		for before, err := range f.session.WatchSync(ctx, m.GetName(), number) {
			if err != nil {
				return 0
			}
			// A dry run that a later one has replaced is shown as canceled.
			if before.GetDryRun() || before.GetStatus() == pb.Sync_CANCELED {
				break
			}
			return before.GetCounts().GetSkippedLinks()
		}
	}
	var known int32
	source := m.GetTemplate().GetSource().GetUrl()
	for other, err := range f.session.Syncs(ctx) {
		if err != nil {
			break
		}
		if other.GetName() != m.GetName() && !other.GetDryRun() && other.GetTemplate().GetSource().GetUrl() == source {
			known = max(known, other.GetCounts().GetSkippedLinks())
		}
	}
	return known
}
