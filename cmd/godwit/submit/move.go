package submit

import (
	"context"
	"slices"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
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

// acknowledgeMoves records that the command has seen the completed moves among its transfers.
func (j *Job) acknowledgeMoves(ctx context.Context, s *session.Session, all ...*pb.Transfer) {
	var ids []string
	for _, t := range all {
		if t.GetRemoveSource() && t.GetStatus() == pb.Transfer_COMPLETED {
			ids = append(ids, t.GetId())
		}
	}
	for chunk := range slices.Chunk(ids, chunkSize) {
		if _, err := s.Bulk(ctx, &pb.BulkTransfersRequest{Action: pb.BulkTransfersRequest_ACKNOWLEDGE, Ids: chunk}); err != nil {
			j.App.Warn("the same command may report this move once more: " + cli.Describe(err).GetMessage())
			return
		}
	}
}
