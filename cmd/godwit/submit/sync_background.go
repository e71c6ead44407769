package submit

import (
	"context"
	"errors"
	"os"

	"godwit/client"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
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

// KeepSyncGoing follows a run of a sync for a keeper, and then the runs that were requested meanwhile. It returns the
// last run when that has ended, has been stopped by an error, or has been paused by a user. A run for which
// the command would have failed, because listed files are missing, is returned as incomplete.
func KeepSyncGoing(ctx context.Context, r *Runner, s *session.Session, run background.SyncRun) (*pb.Sync, error) {
	f := syncFollower{Runner: r, session: s, works: true, leavesPaused: true, listsFiles: run.Partial, once: run.Strict}
	m, err := CurrentRun(ctx, s, run.Name, run.Run)
	for err == nil {
		var last *pb.Sync
		var earlier []*pb.Sync
		if last, earlier, err = f.follow(ctx, m); err != nil {
			break
		}
		f.awaitAllEvents(ctx, append(earlier, last))
		// A run that was resumed is followed by another, which lists the source again. The ticket has only the first.
		m, err = s.Sync(ctx, run.Name)
		if err == nil && (client.SyncActive(last) || m.GetRun() <= last.GetRun()) {
			if missing := f.reportMissing(ctx, last); missing != nil && last.GetStatus() == pb.Sync_COMPLETED {
				last.Status = pb.Sync_INCOMPLETE
				last.Reason = missing.Error()
			}
			return last, nil
		}
	}
	return nil, err
}

// CurrentRun returns a sync with the present state of one of its runs. Run 0 is the one that was requested last.
func CurrentRun(ctx context.Context, s *session.Session, name string, run int32) (m *pb.Sync, err error) {
	for m, err = range s.WatchSync(ctx, name, run) {
		break
	}
	return m, err
}
