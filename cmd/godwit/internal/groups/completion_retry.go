package groups

import (
	"context"

	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/completion"
)

// retryCompletion retries a completion group. Each retry creates a new group, and retrying the original again would
// only return that group. So if earlier retries have failed too, it retries the most recent one. It stops at a retry
// group that has already run its task, because a task that runs this command would otherwise loop forever.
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
	// A retry group that is older than g belongs to an earlier group that had the same ID.
	if next.GetParent() != g.GetId() || next.GetCreateTime().AsTime().Before(g.GetCreateTime().AsTime()) {
		return nil
	}
	return next
}
