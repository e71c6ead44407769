package groups

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
)

// CompletionResult is like [Requests.Completion], but also sets MemberError and MemberWarning if the group is finished.
func (s *Requests) CompletionResult(ctx context.Context, id string) (Completion, error) {
	c, err := s.Completion(ctx, id)
	if err != nil || !c.State.Phase.Ended() {
		return c, err
	}
	warned, err := s.listBrief(ctx, index.Query{CompletionGroup: id, NeedsAttention: true, Statuses: []string{transfer.PhaseCompleted.Status()}})
	if err != nil || len(warned)+c.Failed+c.Canceled == 0 {
		return c, err
	}
	withMembers, readErr := ReadCompletion(ctx, s.cluster, id)
	if readErr != nil {
		return c, readErr
	}
	c.MemberError = s.firstError(ctx, &withMembers.State)
	c.MemberWarning, err = s.firstWarning(ctx, &withMembers.State, warned)
	return c, err
}

// firstError describes the first failed member of a group, or else the first canceled one. It returns nil if there is none.
func (s *Requests) firstError(ctx context.Context, g *completion.State) *errcode.Error {
	phase := transfer.PhaseFailed
	if g.Failed == 0 {
		phase = transfer.PhaseCanceled
	}
	i := slices.IndexFunc(g.Unsuccessful, func(id string) bool { return g.Members[id] == phase })
	if i < 0 {
		return nil
	}
	cause := errcode.Errorf(errcode.Unsatisfied, "%s", strings.ToLower(phase.Status()))
	view, err := s.cluster.Get(ctx, g.Unsuccessful[i])
	if err != nil {
		return memberError(g.Unsuccessful[i], cause)
	}
	if view.State.Phase == transfer.PhaseFailed {
		cause = cmp.Or(view.State.Err, cause)
	} else if reason := view.State.CancelReason; reason != "" {
		cause.Message = "canceled: " + reason
	}
	return memberError(view.State.Spec.ShortName(), cause)
}

// firstWarning returns the warning of the first candidate that is a member of the group, or nil.
func (s *Requests) firstWarning(ctx context.Context, g *completion.State, candidates []*record.View) (*errcode.Error, error) {
	i := slices.IndexFunc(candidates, func(t *record.View) bool { return g.HasMember(t.State.Spec.ID) })
	if i < 0 {
		return nil, nil
	}
	switch view, err := s.cluster.Get(ctx, candidates[i].State.Spec.ID); {
	case err == nil && view.State.AttentionWarning() != nil:
		return memberError(view.State.Spec.ShortName(), view.State.AttentionWarning()), nil
	case err != nil && backend.AsError(err).Code.Class() == errcode.Transient:
		return nil, err
	}
	return nil, nil
}

func memberError(name string, cause *errcode.Error) *errcode.Error {
	return &errcode.Error{Code: cause.Code, Field: "members", Message: name + ": " + cause.Message}
}
