package groups

import (
	"context"

	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/completion"
)

// retryCompletion retries a group, or the last of its retries if all of them have failed too. The node would only
// return the first retry. A retry that has run its task is not retried, or else a task that repeats this command
// would never end.
func retryCompletion(s *session.Session, ctx context.Context, id string) (*pb.CompletionGroup, error) {
	g, _ := s.CompletionGroup(ctx, id) // the retry reports the error
	for g = retryOf(ctx, s, g); g.GetStatus() == pb.CompletionGroup_FAILED && g.GetTask() == nil; g = retryOf(ctx, s, g) {
		id = g.GetId()
	}
	return s.RetryCompletionGroup(ctx, id)
}

// retryOf returns the group that retries g, or nil if none can be read.
func retryOf(ctx context.Context, s *session.Session, g *pb.CompletionGroup) *pb.CompletionGroup {
	if g == nil {
		return nil
	}
	next, _ := s.CompletionGroup(ctx, completion.RetryID(completion.Spec{ID: g.GetId(), Parent: g.GetParent()}))
	// An older one is left over from an earlier group with the same id.
	if next.GetParent() != g.GetId() || next.GetCreateTime().AsTime().Before(g.GetCreateTime().AsTime()) {
		return nil
	}
	return next
}
