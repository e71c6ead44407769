package submit

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func restartNote(t *pb.Transfer) string {
	return progress.Name(t) + ": restarting because " + restartCause(t)
}

// restartCause describes the possible reasons why t restarted from the beginning.
func restartCause(t *pb.Transfer) string {
	from := place.Of(t.GetSource().GetUrl()).Scheme()
	to := place.Of(t.GetDestination().GetUrl()).Scheme()
	switch {
	case len(t.GetMirrors()) > 0:
		return "a mirror returned wrong content or does not support range requests"
	case from.HasBuckets() && from.Name == to.Name:
		return "the file changed or the server cannot copy it"
	case t.GetDirection() == pb.Transfer_UPLOAD:
		return "the file changed or the server cannot resume the upload"
	}
	return "the file changed or the server does not support range requests"
}

// followOne displays a transfer's progress until it finishes, and returns its final state. A failed transfer is not an
// error. If limit is not nil and is exceeded, followOne returns early with an error that wraps [errGaveUp].
func followOne(ctx context.Context, s *session.Session, t *pb.Transfer, d progress.Display, longRetry bool, limit *waitLimit) (*pb.Transfer, error) {
	restarts := t.GetProgress().GetRestarts()
	why := ""
	d.Show(t)
	for next, err := range s.WatchAndResume(ctx, t.GetId()) {
		if err != nil {
			return t, cli.StillRunning(withReason(err, t, why), "transfer", s.CommandLine("transfer", "watch", t.GetId()))
		}
		why = lastReason(why, t, next)
		if waits := repairAdvice(s, next); waits != "" && waits != repairAdvice(s, t) {
			d.Note(waits)
		}
		if n := next.GetProgress().GetRestarts(); n > restarts {
			if next.GetError().GetCode() != string(errcode.StoreUnavailable) { // the display already shows this cause
				d.Note(restartNote(next))
			}
			restarts = n
		}
		t = next
		if err := limit.check(t); err != nil {
			return t, err
		}
		d.Show(t)
		if !longRetry && session.WouldHaveFailed(t) {
			break
		}
	}
	return t, nil
}

// lastReason returns the most recent reason why t was waiting, or "" if it has made progress since then.
func lastReason(before string, old, t *pb.Transfer) string {
	if why := progress.Reason(t); why != "" || progress.Position(t) > progress.Position(old) {
		return why
	}
	return before
}

// withReason annotates a timeout error with the reason that the transfer is waiting.
func withReason(err error, t *pb.Transfer, why string) error {
	if why == "" || !errors.Is(err, cli.ErrTimedOut) {
		return err
	}
	return &cli.Error{
		Code:    cli.CodeTimedOut,
		Message: fmt.Sprintf("%s; %s: %s", cli.Describe(err).GetMessage(), progress.Name(t), why),
		Err:     err,
	}
}

// repairAdvice returns instructions for resuming a transfer that requires user action, or "".
func repairAdvice(s *session.Session, t *pb.Transfer) string {
	resume := s.CommandLine("transfer", "resume", t.GetId())
	switch {
	case slices.Contains(t.GetPauseReasons(), pb.Transfer_APPLICATION):
		return fmt.Sprintf("%s is paused\n  To resume: %s", progress.Name(t), resume)
	case !slices.Contains(t.GetPauseReasons(), pb.Transfer_RECOVERABLE_ERROR):
		return ""
	}
	return fmt.Sprintf("%s is waiting: %s\n  To resume: %s --url … (or -H …), then %s",
		progress.Name(t), progress.Reason(t), s.CommandLine("transfer", "set", t.GetId()), resume)
}
