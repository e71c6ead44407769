package submit

import (
	"context"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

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

// acknowledgeMoves records that completed moves were reported to the user.
func (r *Runner) acknowledgeMoves(ctx context.Context, s *session.Session, all ...*pb.Transfer) {
	var ids []string
	for _, t := range all {
		// Skip moves with warnings, which the user must dismiss explicitly.
		if t.GetRemoveSource() && t.GetStatus() == pb.Transfer_COMPLETED && t.GetAttention() == nil {
			ids = append(ids, t.GetId())
		}
	}
	if err := acknowledge(ctx, s, ids); err != nil {
		r.App.Warn("failed to acknowledge the move, so it may be reported again: " + cli.Describe(err).GetMessage())
	}
}
