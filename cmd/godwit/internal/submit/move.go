package submit

import (
	"context"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// mayReportMove reports whether a completed transfer may be the move that a command asks for. A move that a
// command has reported does not count again, unless the user names it by its id: its source is then simply
// missing.
func (q *acquirer) mayReportMove(done, want *pb.Transfer) bool {
	if !done.GetRemoveSource() || numberInSeries(done.GetId(), want.GetId()) == 0 {
		return false
	}
	return !q.derivedID || (!q.detached && done.GetAcknowledgeTime() == nil)
}

// printAllWarnings prints the warnings of transfers, with one line for all moves that could not rename.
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

// acknowledgeMoves records that the command has seen the completed moves among its transfers. That would also dismiss
// a doubt, which only a person may do.
func (r *Runner) acknowledgeMoves(ctx context.Context, s *session.Session, all ...*pb.Transfer) {
	var ids []string
	for _, t := range all {
		if t.GetRemoveSource() && t.GetStatus() == pb.Transfer_COMPLETED && t.GetAttention() == nil {
			ids = append(ids, t.GetId())
		}
	}
	if err := acknowledge(ctx, s, ids); err != nil {
		r.App.Warn("the same command may report this move once more: " + cli.Describe(err).GetMessage())
	}
}
