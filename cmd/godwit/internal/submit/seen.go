package submit

import (
	"context"
	"slices"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// This file acknowledges failures and warnings that were already shown to the user or are obsolete.

// MarkSeen acknowledges the errors and warnings of finished transfers. It does nothing unless standard error is a terminal, since
// the user may not see the output of a script or cron job.
func MarkSeen(ctx context.Context, a *cli.App, s *session.Session, ended ...*pb.Transfer) {
	if !cli.IsTerminal(a.Stderr) {
		return
	}
	followed := s.InBackground().Transfers
	var ids []string
	for _, t := range ended {
		// Do not dismiss the warning of a transfer that a completion task or --then command will process. Without the
		// warning, the task or command would assume that the file is valid.
		hasFollowUp := t.GetCompletionGroup() != "" || followed[t.GetId()]
		isAwaited := t.GetStatus() == pb.Transfer_COMPLETED && hasFollowUp
		if t.GetAttention() != nil && client.Terminal(t.GetStatus()) && !isAwaited {
			ids = append(ids, t.GetId())
		}
	}
	_ = acknowledge(ctx, s, ids) // on error (such as a read-only token), they stay flagged
}

// markListSeen calls [MarkSeen] for all transfers in a list.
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

// maxWarnings limits the number of transfers that DismissWarnings examines.
const maxWarnings = 1000

// DismissWarnings acknowledges obsolete warnings for the destination URLs that a command wrote to, once the transfers in
// ended have finished. On error, the warnings are left in place. See TestAttentionOfDownloads.
func DismissWarnings(ctx context.Context, s *session.Session, ended []*pb.Transfer, isWritten func(destination string) bool) {
	awaitListed(ctx, s, ended)
	req := &pb.ListTransfersRequest{
		NeedsAttention: true,
		Statuses:       []pb.Transfer_Status{pb.Transfer_COMPLETED},
		Direction:      pb.Transfer_DOWNLOAD,
		NewestFirst:    true,
	}
	var settled []string
	for t, err := range session.First(maxWarnings, s.List(ctx, req)) {
		if err != nil {
			break
		}
		if isWritten(t.GetDestination().GetUrl()) && isWarningObsolete(ctx, s, t) {
			settled = append(settled, t.GetId())
		}
	}
	_ = acknowledge(ctx, s, settled)
}

// awaitListed returns once listings show that the transfers finished. On a busy node, they lag behind the events of a
// watch, and fetching a transfer blocks until they have caught up with it. Of several transfers, only those that
// completed with a warning are worth a call.
func awaitListed(ctx context.Context, s *session.Session, ended []*pb.Transfer) {
	for _, t := range ended {
		hasWarning := t.GetStatus() == pb.Transfer_COMPLETED && t.GetAttention() != nil
		if hasWarning || len(ended) == 1 {
			_, _ = s.Get(ctx, t.GetId()) // on error, listings are most likely up to date anyway
		}
	}
}

// isWarningObsolete reports whether a download's warning can be dismissed automatically.
func isWarningObsolete(ctx context.Context, s *session.Session, flagged *pb.Transfer) bool {
	to := flagged.GetDestination()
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
		case other.GetId() == flagged.GetId(), other.GetSkipped():
		case other.GetCreateTime().AsTime().After(flagged.GetCreateTime().AsTime()):
			// A later download has replaced the file.
			return true
		default:
			// The warning is also obsolete if the user dismissed the same warning for the previous download. Only a
			// dismissal made before this download was created counts, since a later one may have been automatic.
			seen := other.GetAcknowledgeTime()
			seenBefore := seen != nil && seen.AsTime().Before(flagged.GetCreateTime().AsTime())
			isSame := func(warning *pb.Error) bool { return warning.GetCode() == flagged.GetAttention().GetCode() }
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
