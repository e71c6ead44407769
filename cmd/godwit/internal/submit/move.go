package submit

import (
	"context"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// mayReportMove reports whether the completed transfer done can satisfy the requested move. A move that was
// already reported is not reused unless the user specifies its ID; the command then fails because the source is
// missing.
func (q *acquirer) mayReportMove(done, want *pb.Transfer) bool {
	if !done.GetRemoveSource() || numberInSeries(done.GetId(), want.GetId()) == 0 {
		return false
	}
	return !q.derivedID || (!q.detached && done.GetAcknowledgeTime() == nil)
}

// printAllWarnings prints the transfers' warnings. Moves that fell back to copying are summarized in one line.
func (r *Runner) printAllWarnings(all []*pb.Transfer) {
	copied := 0
	for _, t := range all {
		if warnings := t.GetWarnings(); len(warnings) == 1 && warnings[0].GetCode() == string(errcode.NotRenamed) {
			copied++
		} else {
			r.printWarnings(progress.Destination(t), t)
		}
	}
	if copied > 0 {
		r.App.Warn(cli.Counted(copied, "file", "files") + " had to be copied instead of renamed; " + errcode.LostInCopy)
	}
}

// acknowledgeMoves marks completed moves as reported. It skips moves with warnings, which only the user may
// dismiss.
func (r *Runner) acknowledgeMoves(ctx context.Context, s *session.Session, all ...*pb.Transfer) {
	var ids []string
	for _, t := range all {
		if t.GetRemoveSource() && t.GetStatus() == pb.Transfer_COMPLETED && t.GetAttention() == nil {
			ids = append(ids, t.GetId())
		}
	}
	if err := acknowledge(ctx, s, ids); err != nil {
		r.App.Warn("failed to acknowledge move (the same command may report it again): " + cli.Describe(err).GetMessage())
	}
}
