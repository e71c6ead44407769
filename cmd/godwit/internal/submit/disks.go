package submit

import (
	"context"
	"slices"

	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/transfer/request"
)

// needsOtherDisk is the cancellation reason for a job whose disk was swapped. If the job were not canceled, its --then
// command could process files on the wrong disk.
const needsOtherDisk = "a different disk is now mounted; any partial data remains on the original disk"

// warnOfOtherDisk prints a warning if the previous sync run was canceled because the disk changed.
func (f syncFollower) warnOfOtherDisk(ctx context.Context, m *pb.Sync) {
	if m.GetEarlierRun() == 0 {
		return
	}
	earlier, _ := CurrentRun(ctx, f.session, m.GetName(), m.GetEarlierRun()) // any error will recur on the next call
	switch earlier.GetReason() {
	case request.ReasonOtherDisk:
		f.App.Warn("canceled unfinished previous run: " + needsOtherDisk)
	case syncs.ReasonDropped: // the request arrived between attempts, so the cause was not recorded
		f.App.Warn("canceled unfinished previous run: the disk or settings changed")
	}
}

// canceledForOtherDisk returns the earliest run, starting at number first, that was canceled because its disk was swapped.
func canceledForOtherDisk(runs []*pb.Sync, first int32) *pb.Sync {
	i := slices.IndexFunc(runs, func(m *pb.Sync) bool { return m.GetRun() >= first && m.GetReason() == request.ReasonOtherDisk })
	if i < 0 {
		return nil
	}
	return runs[i]
}
