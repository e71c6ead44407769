package create

import (
	"context"
	"fmt"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// checkEarlierFailures returns an error if a file has failed since the last fully successful run and no later run has
// processed it. A run that is limited to specific files can succeed despite such a failure.
func (c *command) checkEarlierFailures(ctx context.Context, s *session.Session, m *pb.Sync) error {
	handled := map[string]bool{}
	for _, run := range runsSinceFailure(m) {
		entries := s.SyncRunEntries(ctx, m.GetName(), run.GetRun(), pb.SyncEntry_FAILED,
			pb.SyncEntry_NEW, pb.SyncEntry_CHANGED, pb.SyncEntry_REPAIRED, pb.SyncEntry_ADOPTED, pb.SyncEntry_VANISHED)
		for entry, err := range entries {
			if err != nil {
				return err
			}
			if entry.GetOutcome() == pb.SyncEntry_FAILED && !handled[entry.GetPath()] {
				return &cli.Error{
					Code:    string(errcode.State),
					Message: fmt.Sprintf("%q failed in run %d, and no full run has retried it", entry.GetPath(), run.GetRun()),
					Advice:  "To start a full run: " + c.App.CommandLine("sync", "run", m.GetName()),
				}
			}
			handled[entry.GetPath()] = true
		}
	}
	return nil
}

// runsSinceFailure returns the runs needed to find the files that are still failing, newest first. Of the runs since
// the sync last succeeded, these are the oldest one with a failed file and all later ones. Dry runs and runs without a
// report are omitted.
func runsSinceFailure(m *pb.Sync) []*pb.SyncRun {
	var runs []*pb.SyncRun
	end := 0
	for _, run := range m.GetRuns() {
		if run.GetDryRun() || !run.GetHasReport() || !run.GetFinishTime().AsTime().After(m.GetSuccessTime().AsTime()) {
			continue
		}
		runs = append(runs, run)
		if run.GetCounts().GetFailed() > 0 {
			end = len(runs)
		}
	}
	return runs[:end]
}
