package submit

import (
	"context"
	"slices"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/transfer/request"
)

// A command that finds another disk at a mount point takes that disk. The work of an earlier command ends as canceled,
// so that its --then does not report the files of one camera card as those of another.

const needsOtherDisk = "it needs another disk at the same mount point; if it was writing to that disk, its partial data stays there"

// isForOtherDisk reports whether a node has refused to resume a transfer because that needs another disk.
func isForOtherDisk(err error) bool {
	return err != nil && cli.Describe(err).GetField() == "transfer."+request.OtherDiskField
}

// cancelForOtherDisk cancels such a transfer, so that a new one can take its place.
func (q *acquirer) cancelForOtherDisk(ctx context.Context, t *pb.Transfer) error {
	if _, err := q.session.Cancel(ctx, t.GetId(), request.ReasonOtherDisk); err != nil {
		return err
	}
	q.note("transfer " + t.GetId() + " is canceled, because " + needsOtherDisk + ".")
	return nil
}

// warnOfOtherDisk warns if the request for the run of m has canceled an earlier run.
func (f syncFollower) warnOfOtherDisk(ctx context.Context, m *pb.Sync) {
	if m.GetEarlierRun() == 0 {
		return
	}
	earlier, _ := CurrentRun(ctx, f.session, m.GetName(), m.GetEarlierRun()) // the next call meets the error again
	switch earlier.GetReason() {
	case request.ReasonOtherDisk:
		f.App.Warn("the earlier run is canceled and stays unfinished, because " + needsOtherDisk)
	case syncs.ReasonDropped: // the request came between two attempts, and nothing records why the second was dropped
		f.App.Warn("the earlier run is canceled and stays unfinished, because it needs another disk or has other settings")
	}
}

// canceledForOtherDisk returns the first of some runs that was canceled for a command with another disk, or nil. It
// ignores the runs before the number first.
func canceledForOtherDisk(runs []*pb.Sync, first int32) *pb.Sync {
	i := slices.IndexFunc(runs, func(m *pb.Sync) bool { return m.GetRun() >= first && m.GetReason() == request.ReasonOtherDisk })
	if i < 0 {
		return nil
	}
	return runs[i]
}
