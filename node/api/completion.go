package api

import (
	"context"
	"time"

	"godwit/actors"
	"godwit/internal/caller"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
)

var _ godwitv1connect.CompletionServiceHandler = (*service)(nil)

var completions = ownedKind(checkCompletionID, func(c actors.Completion) string { return c.State.Spec.ID }, translate.ToCompletion)

// maxAdded is the maximum number of transfers that one call can add to a completion group.
const maxAdded = 10000

func (s *service) CreateCompletionGroup(ctx context.Context, req *pb.CreateCompletionGroupRequest) (*pb.CompletionGroup, error) {
	if e := s.resolveTemplate(ctx, req.GetCompletionGroup().GetSubmit().GetTransfer()); e != nil {
		return nil, e
	}
	spec, made, e := s.names.ToCompletionSpec(req.GetCompletionGroup())
	if e != nil {
		return nil, e
	}
	spec.ID = caller.Qualify(ctx, spec.ID)
	found, isNew, err := s.createCompletion(ctx, spec, &made, req.GetAgain())
	if err != nil {
		return nil, inRequest(err, translate.CompletionField)
	}
	out := translate.ToCompletion(found)
	if isNew && made != "" {
		out.Webhook.Secret = made
	}
	return out, nil
}

// createCompletion creates a completion group, replacing a finished one if again is set. *made is the webhook secret
// that the node generated for spec, or "". It is cleared if the group keeps an existing secret instead.
func (s *service) createCompletion(ctx context.Context, spec completion.Spec, made *string, again bool) (actors.Completion, bool, error) {
	create := s.Sets.CreateCompletion
	unsigned := spec
	if again {
		create = s.Sets.RecreateCompletion
	}
	if *made == "" {
		return create(ctx, spec)
	}
	withoutSecret := *spec.Task
	withoutSecret.Secret = ""
	unsigned.Task = &withoutSecret
	if again {
		// First try without the new secret, so that a webhook with the same URL keeps the secret that its receiver
		// already has.
		found, isNew, err := create(ctx, unsigned)
		if !errcode.Has(err, errcode.CompletionNotFound) {
			*made = ""
			return found, isNew, err
		}
	}
	found, isNew, err := create(ctx, spec)
	if errcode.Has(err, errcode.IDConflict) {
		// The conflict may only be due to the generated secret, if this request is a repeat and the group was created
		// with a different one. Try again without a secret, which matches any.
		return create(ctx, unsigned)
	}
	return found, isNew, err
}

func (s *service) GetCompletionGroup(ctx context.Context, req *pb.GetCompletionGroupRequest) (*pb.CompletionGroup, error) {
	return completions.call(ctx, req.GetId(), s.Sets.CompletionResult)
}

func (s *service) ListCompletionGroups(ctx context.Context, req *pb.ListCompletionGroupsRequest) (*pb.ListCompletionGroupsResponse, error) {
	match, err := among(req.GetStatuses())
	if err != nil {
		return nil, err
	}
	needsAttention := req.GetNeedsAttention()
	fetch := func(ctx context.Context, after string, limit int) ([]actors.Completion, bool, error) {
		return s.Sets.Completions(ctx, after, limit, needsAttention)
	}
	keep := func(c actors.Completion) bool {
		return match(string(c.State.Phase)) && (!needsAttention || (c.Task == nil && c.Attention() != nil))
	}
	page, next, err := completions.orderedPage(ctx, s.pages, req, completionOrdering, fetch, keep)
	return &pb.ListCompletionGroupsResponse{CompletionGroups: page, NextPageToken: next}, err
}

func (s *service) AddTransfers(ctx context.Context, req *pb.AddTransfersRequest) (*pb.CompletionGroup, error) {
	ids := req.GetTransfers()
	if len(ids) == 0 || len(ids) > maxAdded {
		return nil, errcode.FieldErrorf(errcode.Members, "transfers", "number of transfers must be between 1 and 10000")
	}
	members, e := transferIDs(ctx, ids)
	if e != nil {
		e.Field = "transfers"
		return nil, e
	}
	return completions.call(ctx, req.GetId(), func(ctx context.Context, id string) (actors.Completion, error) {
		return s.Sets.AddToCompletion(ctx, id, members)
	})
}

func (s *service) EnableCompletionGroup(ctx context.Context, req *pb.EnableCompletionGroupRequest) (*pb.CompletionGroup, error) {
	return completions.call(ctx, req.GetId(), s.Sets.EnableCompletion)
}

func (s *service) CancelCompletionGroup(ctx context.Context, req *pb.CancelCompletionGroupRequest) (*pb.CompletionGroup, error) {
	return completions.call(ctx, req.GetId(), s.Sets.CancelCompletion)
}

func (s *service) RetryCompletionGroup(ctx context.Context, req *pb.RetryCompletionGroupRequest) (*pb.CompletionGroup, error) {
	return completions.call(ctx, req.GetId(), s.Sets.RetryCompletion)
}

func (s *service) DeleteCompletionGroup(ctx context.Context, req *pb.DeleteCompletionGroupRequest) (*pb.DeleteCompletionGroupResponse, error) {
	err := completions.remove(ctx, req.GetId(), func(ctx context.Context, id string) error {
		return s.Sets.DeleteCompletion(ctx, id, req.GetForce())
	})
	return &pb.DeleteCompletionGroupResponse{}, err
}

// checkCompletionID validates a completion group ID. It applies the rules for new groups, which all existing groups
// also satisfy.
func checkCompletionID(id string) *errcode.Error {
	_, e := completion.Normalize(completion.Spec{ID: id}, time.Time{})
	return e
}
