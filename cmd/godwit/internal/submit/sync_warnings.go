package submit

import (
	"context"
	"slices"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/transfer/errcode"
)

// printRunWarnings prints the warnings of a sync run. With --quiet, it omits warnings about symlinks that were also skipped last
// time, to avoid repeated cron emails.
func (f syncFollower) printRunWarnings(ctx context.Context, m *pb.Sync) {
	links := m.GetCounts().GetSkippedLinks()
	unattended := f.Quiet.Quiet && !cli.IsTerminal(f.App.Stderr) // on a terminal, the warning gets marked as seen
	areKnown := unattended && links > 0 && links <= f.knownLinks(ctx, m)
	for _, warning := range m.GetWarnings() {
		if !areKnown || !syncs.IsLinkWarning(warning) {
			f.App.Warn(warning)
		}
	}
	attention := m.GetAttention()
	if !areKnown && attention.GetCode() == string(errcode.LinksSkipped) && !slices.Contains(m.GetWarnings(), attention.GetMessage()) {
		f.App.Warn(attention.GetMessage())
	}
}

// knownLinks returns the number of skipped symlinks that the user was already warned about.
func (f syncFollower) knownLinks(ctx context.Context, m *pb.Sync) int32 {
	if f.previous != nil && !f.previous.GetDryRun() && m.GetRun() == 1 {
		return f.previous.GetCounts().GetSkippedLinks()
	}
	for number := m.GetRun() - 1; number > max(m.GetRun()-syncs.MaxRuns, 0); number-- {
		for before, err := range f.session.WatchSync(ctx, m.GetName(), number) {
			if err != nil {
				return 0
			}
			// Skip dry runs. Also skip canceled runs, because a dry run that was replaced by a later one is reported as
			// canceled.
			if before.GetDryRun() || before.GetStatus() == pb.Sync_CANCELED {
				break
			}
			return before.GetCounts().GetSkippedLinks()
		}
	}
	// A script that copies to a dated folder creates a new sync each day, so also check other syncs with the same source.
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
