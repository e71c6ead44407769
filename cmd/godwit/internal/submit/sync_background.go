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

// checkSourceBeforeLeaving rejects a detached sync whose local source does not exist, so that the user notices
// right away. Unfinished moves are exempt, since they may have renamed the source.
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

// KeepSyncGoing drives a sync run, and any runs requested in the meantime, on behalf of a background worker
// until the last one finishes, fails or is paused by the user. It returns the given run, or a later run that
// superseded it. It calls waiting while a run keeps retrying through an outage. inherited indicates that the
// run was unattended for an unknown time, such as after a crash.
func KeepSyncGoing(
	ctx context.Context, r *Runner, s *session.Session, run background.SyncRun, inherited bool, waiting func(Result),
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
		// Ignore later partial runs, which may not cover the failed files (see TestWorkerReportsItsOwnRun). Also
		// ignore a run that replaced a dropped one, since it uses a different disk or different settings.
		dropped := result.GetReason() == syncs.ReasonDropped
		if result == nil || (!last.GetPartial() && !isUpToDate(result) && !dropped) {
			f.requireListed(last)
			result = last
		}
		// A resumed run is followed by a second run that lists the source again. The ticket records only the first.
		m, err = s.Sync(ctx, run.Name)
		if err == nil && (client.SyncActive(last) || m.GetRun() <= last.GetRun()) {
			return result, nil
		}
	}
	return nil, err
}

// isUpToDate reports whether a run completed and counts as a successful sync. Resumed runs do not count.
func isUpToDate(m *pb.Sync) bool {
	return m.GetStatus() == pb.Sync_COMPLETED && (m.GetPartial() || !m.GetSuccessTime().AsTime().Before(m.GetFinishTime().AsTime()))
}

// CurrentRun returns the sync with the current state of the given run. Run 0 selects the most recently requested run.
func CurrentRun(ctx context.Context, s *session.Session, name string, run int32) (m *pb.Sync, err error) {
	for m, err = range s.WatchSync(ctx, name, run) {
		break
	}
	return m, err
}
