package submit

import (
	"context"
	"errors"
	"os"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// checkSourceExists makes a detached command fail immediately if its local source does not exist.
func (r *Runner) checkSourceExists(ctx context.Context, s *session.Session, want *pb.Sync) error {
	path, isFile := place.FilePath(want.GetTemplate().GetSource().GetUrl())
	if !r.Detached() || !s.Embedded() || !isFile {
		return nil
	}
	if _, err := os.Lstat(path); !errors.Is(err, os.ErrNotExist) {
		return nil
	}
	// An unfinished move may have already renamed the source.
	if earlier, _ := s.Sync(ctx, want.GetName()); client.SyncActive(earlier) {
		return nil
	}
	return &cli.Error{Code: string(errcode.SourceMissing), Message: cli.ShownPath(path) + " does not exist"}
}

// KeepSyncGoing runs a sync in the background worker until it finishes, fails or is paused, and returns its result. It calls
// waiting during outages. If inherited is true, it resumes a sync that another process left behind.
func KeepSyncGoing(
	ctx context.Context, r *Runner, s *session.Session, run background.SyncRun, inherited bool, waiting func(Result),
) (*pb.Sync, error) {
	f := syncFollower{Runner: r, session: s, executes: true, stopOnPause: true, onRetrying: waiting}
	var result *pb.Sync
	m, err := CurrentRun(ctx, s, run.Name, run.Run)
	for err == nil {
		if inherited && f.orphaned(m) {
			if m, err = s.ResumeSync(ctx, run.Name); err != nil {
				break
			}
		}
		var last *pb.Sync
		var earlier []*pb.Sync
		if last, earlier, err = f.follow(ctx, m); err != nil {
			break
		}
		f.awaitAllEvents(ctx, append(earlier, last))
		if canceled := canceledForOtherDisk(append(earlier, last), run.Run); canceled != nil {
			return canceled, nil
		}
		// This job's result is normally that of its own run. Use a later run's result instead only if the first was not
		// up to date, and the later run covered all files with the same disk and settings. See
		// TestWorkerReportsItsOwnRun.
		dropped := result.GetReason() == syncs.ReasonDropped
		if result == nil || (!last.GetPartial() && !isUpToDate(result) && !dropped) {
			result = last
		}
		// A resumed sync automatically starts one more run to pick up recent changes, so look for a newer run.
		m, err = s.Sync(ctx, run.Name)
		if err == nil && (client.SyncActive(last) || m.GetRun() <= last.GetRun()) {
			return result, nil
		}
	}
	return nil, err
}

// isUpToDate reports whether a sync run completed using a current file list. A resumed run may have used a stale one.
func isUpToDate(m *pb.Sync) bool {
	return m.GetStatus() == pb.Sync_COMPLETED && (m.GetPartial() || !m.GetSuccessTime().AsTime().Before(m.GetFinishTime().AsTime()))
}

// CurrentRun returns the status of a sync for the given run number. If run is 0, the latest run is used.
func CurrentRun(ctx context.Context, s *session.Session, name string, run int32) (m *pb.Sync, err error) {
	for m, err = range s.WatchSync(ctx, name, run) {
		break
	}
	return m, err
}
