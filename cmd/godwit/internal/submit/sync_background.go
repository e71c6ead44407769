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

// checkSourceBeforeLeaving refuses a detached sync whose local source does not exist, because its user would learn of
// the mistake only hours later. An unfinished move may have renamed its source, and is resumed.
func (r *Runner) checkSourceBeforeLeaving(ctx context.Context, s *session.Session, want *pb.Sync) error {
	path, isFile := place.FilePath(want.GetTemplate().GetSource().GetUrl())
	if !r.Detached() || !s.Embedded() || !isFile {
		return nil
	}
	if _, err := os.Lstat(path); !errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if earlier, _ := s.Sync(ctx, want.GetName()); client.SyncActive(earlier) {
		return nil
	}
	return &cli.Error{Code: string(errcode.SourceMissing), Message: cli.ShownPath(path) + " does not exist"}
}

// KeepSyncGoing follows a run of a sync for a keeper, and then the runs that were requested meanwhile, until the last
// has ended, has been stopped by an error, or has been paused by a user. It returns the given run, or a later one
// that has done its work again. It calls waiting while a run would have failed without patience. With inherited,
// nobody has followed the run for an unknown time, as after a crash.
func KeepSyncGoing(
	ctx context.Context, r *Runner, s *session.Session, run background.SyncRun, inherited bool, waiting func(Verdict),
) (*pb.Sync, error) {
	f := syncFollower{Runner: r, session: s, works: true, leavesPaused: true, strict: run.Strict, waiting: waiting}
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
		// Somebody else may have requested a run for other files, which says nothing about those that have failed.
		// TestKeeperReportsItsOwnRun shows this.
		// Nor does the run that has replaced a dropped one, because it has another disk or other settings.
		dropped := result.GetReason() == syncs.ReasonDropped
		if result == nil || (!last.GetPartial() && !isUpToDate(result) && !dropped) {
			f.requireListed(last)
			result = last
		}
		// A run that was resumed is followed by another, which lists the source again. The ticket has only the first.
		m, err = s.Sync(ctx, run.Name)
		if err == nil && (client.SyncActive(last) || m.GetRun() <= last.GetRun()) {
			return result, nil
		}
	}
	return nil, err
}

// isUpToDate reports whether a run has completed, and counts as a success. One that was resumed does not.
func isUpToDate(m *pb.Sync) bool {
	return m.GetStatus() == pb.Sync_COMPLETED && (m.GetPartial() || !m.GetSuccessTime().AsTime().Before(m.GetFinishTime().AsTime()))
}

// CurrentRun returns a sync with the present state of one of its runs. Run 0 is the one that was requested last.
func CurrentRun(ctx context.Context, s *session.Session, name string, run int32) (m *pb.Sync, err error) {
	for m, err = range s.WatchSync(ctx, name, run) {
		break
	}
	return m, err
}
