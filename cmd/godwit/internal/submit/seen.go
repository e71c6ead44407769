package submit

import (
	"context"
	"slices"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// Attention is scarce. This file acknowledges the ended transfers that need no second look.

// MarkSeen acknowledges the failures and doubts of ended transfers if a terminal has shown them. In a pipe or under
// cron nobody has, and they keep their attention.
func MarkSeen(ctx context.Context, a *cli.App, s *session.Session, ended ...*pb.Transfer) {
	if !cli.IsTerminal(a.Stderr) {
		return
	}
	followed := s.InBackground().Transfers
	var ids []string
	for _, t := range ended {
		// The task of a group and the command of --then read the doubt later, and would take the file for a good one.
		isAwaited := t.GetStatus() == pb.Transfer_COMPLETED && (t.GetCompletionGroup() != "" || followed[t.GetId()])
		if t.GetAttention() != nil && client.Terminal(t.GetStatus()) && !isAwaited {
			ids = append(ids, t.GetId())
		}
	}
	_ = acknowledge(ctx, s, ids) // after a refusal, as of a viewer's token, they still need attention
}

// markListSeen is [MarkSeen] for a list. A long list keeps only the ids of its failures.
func (r *Runner) markListSeen(ctx context.Context, s *session.Session, all []*outcome) {
	var ended []*pb.Transfer
	for _, o := range all {
		if o.last != nil {
			ended = append(ended, o.last)
		} else if o.status == pb.Transfer_FAILED {
			ended = append(ended, &pb.Transfer{Id: o.id, Status: o.status, Attention: cli.Describe(o.err)})
		}
	}
	MarkSeen(ctx, r.App, s, ended...)
}

// supersede ends the attention of a failed download when a new one to its destination takes its place.
func (q *acquirer) supersede(ctx context.Context, last *pb.Transfer) {
	if last.GetStatus() == pb.Transfer_FAILED && last.GetAttention() != nil {
		_ = acknowledge(ctx, q.session, []string{last.GetId()}) // if this fails, both may need attention
	}
}

// maxDoubts bounds the doubts that SettleDoubts looks at.
const maxDoubts = 1000

// SettleDoubts acknowledges the settled doubts about the destinations, which are URLs, that a command has
// written. After an error the doubts still need attention. See TestAttentionOfDownloads.
func SettleDoubts(ctx context.Context, s *session.Session, isWritten func(destination string) bool) {
	doubts := &pb.ListTransfersRequest{
		NeedsAttention: true,
		Statuses:       []pb.Transfer_Status{pb.Transfer_COMPLETED},
		Direction:      pb.Transfer_DOWNLOAD,
		NewestFirst:    true,
	}
	var settled []string
	examined := 0
	for t, err := range s.List(ctx, doubts) {
		examined++
		if err != nil || examined > maxDoubts {
			break
		}
		if isWritten(t.GetDestination().GetUrl()) && isSettled(ctx, s, t) {
			settled = append(settled, t.GetId())
		}
	}
	_ = acknowledge(ctx, s, settled)
}

// settleDoubtsAfter is [SettleDoubts] for the destination of one transfer that has just ended.
func settleDoubtsAfter(ctx context.Context, s *session.Session, ended *pb.Transfer) {
	// On a busy node, a watch reports the end before the lists have it. Get responds only when they do.
	_, _ = s.Get(ctx, ended.GetId()) // after an error, the lists most likely have it too
	SettleDoubts(ctx, s, func(destination string) bool { return destination == ended.GetDestination().GetUrl() })
}

// isSettled reports whether a later download has replaced a doubtful file, or whether a user had acknowledged the same
// doubt in the download before. A server that causes it in every download would otherwise ask again each night.
func isSettled(ctx context.Context, s *session.Session, doubtful *pb.Transfer) bool {
	to := doubtful.GetDestination()
	completed := &pb.ListTransfersRequest{
		Destination:   to.GetUrl(),
		DestinationS3: to.GetS3(),
		Statuses:      []pb.Transfer_Status{pb.Transfer_COMPLETED},
		NewestFirst:   true,
	}
	for other, err := range s.List(ctx, completed) {
		switch {
		case err != nil:
			return false
		case other.GetId() == doubtful.GetId(), other.GetSkipped():
		case other.GetCreateTime().AsTime().After(doubtful.GetCreateTime().AsTime()):
			return true
		default:
			// An acknowledgment after the start of this download may be that of a command, which has replaced the file.
			seen := other.GetAcknowledgeTime()
			seenBefore := seen != nil && seen.AsTime().Before(doubtful.GetCreateTime().AsTime())
			isSame := func(warning *pb.Error) bool { return warning.GetCode() == doubtful.GetAttention().GetCode() }
			return seenBefore && slices.ContainsFunc(other.GetWarnings(), isSame)
		}
	}
	return false
}

func acknowledge(ctx context.Context, s *session.Session, ids []string) error {
	for chunk := range slices.Chunk(ids, chunkSize) {
		if _, err := s.Bulk(ctx, &pb.BulkTransfersRequest{Action: pb.BulkTransfersRequest_ACKNOWLEDGE, Ids: chunk}); err != nil {
			return err
		}
	}
	return nil
}
