package submit

import (
	"context"
	"slices"

	"godwit/client"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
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

// supersede ends the attention of the last download to a destination, because a new one takes its place. It returns
// the code of the doubt that a user had acknowledged in the last download, or "".
func (q *acquirer) supersede(ctx context.Context, last *pb.Transfer) (seenDoubt string) {
	if last.GetAttention() != nil {
		_ = acknowledge(ctx, q.session, []string{last.GetId()}) // if this fails, both may need attention
	}
	if warnings := last.GetWarnings(); len(warnings) > 0 && last.GetAcknowledgeTime() != nil {
		return warnings[0].GetCode()
	}
	return ""
}

// markRecurring acknowledges a doubt that a user has acknowledged in the download before. Otherwise a server that causes
// it in every download would ask again each night. See TestAttentionOfDownloads.
func markRecurring(ctx context.Context, s *session.Session, t *pb.Transfer, seenDoubt string) {
	if seenDoubt != "" && t.GetStatus() == pb.Transfer_COMPLETED && t.GetAttention().GetCode() == seenDoubt {
		_ = acknowledge(ctx, s, []string{t.GetId()}) // if this fails, the doubt asks again
	}
}

func acknowledge(ctx context.Context, s *session.Session, ids []string) error {
	for chunk := range slices.Chunk(ids, chunkSize) {
		if _, err := s.Bulk(ctx, &pb.BulkTransfersRequest{Action: pb.BulkTransfersRequest_ACKNOWLEDGE, Ids: chunk}); err != nil {
			return err
		}
	}
	return nil
}
