package groups

import (
	"context"

	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/completion"
)

// retryCompletion retries a group or, if its retries failed too, the most recent one; retrying the original would just
// return the first retry. A retry that already ran its task is not retried, because a task that runs this command would
// then loop forever.
func retryCompletion(s *session.Session, ctx context.Context, id string) (*pb.CompletionGroup, error) {
	g, _ := s.CompletionGroup(ctx, id) // RetryCompletionGroup reports any error
	for g = retryOf(ctx, s, g); g.GetStatus() == pb.CompletionGroup_FAILED && g.GetTask() == nil; g = retryOf(ctx, s, g) {
		id = g.GetId()
	}
	return s.RetryCompletionGroup(ctx, id)
}

// retryOf returns the group created to retry g, or nil if it does not exist or cannot be read.
func retryOf(ctx context.Context, s *session.Session, g *pb.CompletionGroup) *pb.CompletionGroup {
	if g == nil {
		return nil
	}
	next, _ := s.CompletionGroup(ctx, completion.RetryID(completion.Spec{ID: g.GetId(), Parent: g.GetParent()}))
	// A retry older than g is left over from an earlier group with the same ID.
	if next.GetParent() != g.GetId() || next.GetCreateTime().AsTime().Before(g.GetCreateTime().AsTime()) {
		return nil
	}
	return next
}
