package groups

import (
	"context"
	"slices"
	"time"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// CreateCompletion creates a completion group, or returns the existing one if the specs are the
// same; the bool reports whether it was created.
func (s *Requests) CreateCompletion(ctx context.Context, spec completion.Spec) (Completion, bool, error) {
	return s.createCompletion(ctx, message.OpCreate, completion.State{Spec: spec})
}

// RecreateCompletion is like CreateCompletion, but replaces a group that has ended.
func (s *Requests) RecreateCompletion(ctx context.Context, spec completion.Spec) (Completion, bool, error) {
	return s.createCompletion(ctx, message.OpCreateAgain, completion.State{Spec: spec})
}

func (s *Requests) createCompletion(ctx context.Context, op string, state completion.State) (Completion, bool, error) {
	if e := s.checkTask(namespace.Of(state.Spec.ID), state.Spec.Task, record.CompletionFormat(&state.Spec)); e != nil {
		return Completion{}, false, e
	}
	body := &recordpb.CompletionGroup{}
	if err := record.EncodeCompletion(body, &state, s.sealer); err != nil {
		return Completion{}, false, errcode.Errorf(errcode.Internal, "%v", err)
	}
	var res clusterpb.CompletionState
	if err := entity.Ask(ctx, s.cluster, record.Address{Kind: record.KindCompletion, ID: state.Spec.ID}, op, body, &res); err != nil {
		return Completion{}, false, err
	}
	c, err := s.withTask(ctx, DecodeCompletion(&res))
	return c, res.GetCreated(), err
}

// Completion returns a completion group.
func (s *Requests) Completion(ctx context.Context, id string) (Completion, error) {
	c, err := s.askCompletion(ctx, id, message.OpGet)
	s.noteRetry(ctx, &c.State)
	if c.State.AwaitsRetry() && c.State.Err != nil && s.hasNothingToRetry(ctx, id) {
		c.State.Err = errcode.Errorf(c.State.Err.Code, "%s, and %s", c.State.Err.Message, completion.NoRetry(id))
	}
	return c, err
}

// hasNothingToRetry reports whether all unsuccessful members of a group are known to be removed or canceled.
func (s *Requests) hasNothingToRetry(ctx context.Context, id string) bool {
	g, err := s.retrySource(ctx, id)
	return err == nil && !slices.ContainsFunc(g.Unsuccessful, func(member string) bool {
		adopts, err := s.passesOn(ctx, &g, member)
		return adopts || err != nil
	})
}

// noteRetry tells a failed group if its retry exists, which ends its attention. Each read does so, because the
// creator of the retry may have died first, or may be of an earlier release. The next read makes up for an error.
func (s *Requests) noteRetry(ctx context.Context, g *completion.State) {
	if !g.AwaitsRetry() {
		return
	}
	next, err := s.askCompletion(ctx, completion.RetryID(g.Spec), message.OpGet)
	if err == nil && next.State.IsRetryOf(g) {
		g.HasRetry = true
		_, _ = s.askCompletion(ctx, g.Spec.ID, message.OpRetryCreated)
	}
}

// EnableCompletion closes a group and lets it fire. It does nothing if the group is enabled.
func (s *Requests) EnableCompletion(ctx context.Context, id string) (Completion, error) {
	return s.askCompletion(ctx, id, message.OpEnable)
}

func (s *Requests) askCompletion(ctx context.Context, id, op string) (Completion, error) {
	var res clusterpb.CompletionState
	if err := entity.Ask(ctx, s.cluster, record.Address{Kind: record.KindCompletion, ID: id}, op, &clusterpb.Empty{}, &res); err != nil {
		return Completion{}, err
	}
	return s.withTask(ctx, DecodeCompletion(&res))
}

// Completions lists completion groups by id.
func (s *Requests) Completions(ctx context.Context, after string, limit int) ([]Completion, bool, error) {
	return entity.Page(ctx, s.cluster, record.KindCompletion, after, limit, errcode.CompletionNotFound, s.Completion, func(id string, why *errcode.Error) Completion {
		return Completion{State: completion.State{Spec: completion.Spec{ID: id}, Phase: completion.PhaseFailed, Err: why}}
	})
}

// DeleteCompletion removes a group that has ended, or has no members.
func (s *Requests) DeleteCompletion(ctx context.Context, id string) error {
	return entity.Ask(ctx, s.cluster, record.Address{Kind: record.KindCompletion, ID: id}, message.OpDelete, &clusterpb.Empty{}, nil)
}

// RetryCompletion creates a group from the failed members of an ended group, and retries them unless
// that has happened. A second call returns the same group.
func (s *Requests) RetryCompletion(ctx context.Context, id string) (Completion, error) {
	parent, err := s.retrySource(ctx, id)
	if err != nil {
		return Completion{}, err
	}
	c, err := s.retryOf(ctx, &parent)
	if err != nil {
		return c, err
	}
	s.noteRetry(ctx, &parent)
	return s.adopted(ctx, c)
}

// retrySource returns a group with its members and its secrets.
func (s *Requests) retrySource(ctx context.Context, id string) (completion.State, error) {
	var res clusterpb.CompletionState
	if err := entity.Ask(ctx, s.cluster, record.Address{Kind: record.KindCompletion, ID: id}, message.OpRetrySource, &clusterpb.Empty{}, &res); err != nil {
		return completion.State{}, err
	}
	g, err := record.DecodeCompletion(res.GetGroup(), s.sealer)
	if err != nil {
		return g, errcode.Errorf(errcode.Internal, "%v", err)
	}
	return g, nil
}

// passesOn reports whether a retry of a group would adopt a member, which may have been removed.
func (s *Requests) passesOn(ctx context.Context, g *completion.State, member string) (bool, error) {
	snap, err := s.cluster.Get(ctx, member)
	if err != nil && backend.AsError(err).Code == errcode.NotFound {
		return false, nil
	}
	return err == nil && g.PassesOn(&snap.State), err
}

// retryOf finds or creates the group that retries a parent.
func (s *Requests) retryOf(ctx context.Context, parent *completion.State) (Completion, error) {
	var adopt []string
	for _, member := range parent.RetryCandidates() {
		adopts, err := s.passesOn(ctx, parent, member)
		if err != nil {
			return Completion{}, err
		}
		if adopts {
			adopt = append(adopt, member)
		}
	}
	// The members are read first, because a retry that another call creates meanwhile takes them away.
	last, err := s.Completion(ctx, completion.RetryID(parent.Spec))
	op := message.OpCreate
	switch {
	case errcode.Has(err, errcode.CompletionNotFound):
	case err != nil:
		return Completion{}, err
	case last.State.IsRetryOf(parent):
		return last, nil
	case last.State.Created.Before(parent.Created): // left over from an earlier group with the id of the parent
		op = message.OpCreateAgain
	}
	spec, refused := completion.RetrySpec(*parent, adopt, time.Now().UTC())
	if refused != nil {
		return Completion{}, refused
	}
	c, _, err := s.createCompletion(ctx, op, completion.State{Spec: spec, Adopting: adopt})
	return c, err
}

// adoptedPoll is the interval for checking a group that takes over members.
const adoptedPoll = 25 * time.Millisecond

// adopted waits until a group has taken over its members and enabled itself, or until the timeout.
func (s *Requests) adopted(ctx context.Context, c Completion) (Completion, error) {
	retryCtx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	for c.State.Phase == completion.PhaseOpen && retry.Sleep(retryCtx, adoptedPoll) == nil {
		next, err := s.Completion(ctx, c.State.Spec.ID)
		if err != nil {
			return c, err
		}
		c = next
	}
	return c, nil
}

// withTask adds the group's task, if there is one that can be read.
func (s *Requests) withTask(ctx context.Context, c Completion) (Completion, error) {
	if c.State.TaskID == "" {
		return c, nil
	}
	t, err := s.Task(ctx, c.State.TaskID)
	switch {
	case err == nil:
		c.Task = &t
	case !errcode.Has(err, errcode.TaskNotFound) && !errcode.Has(err, errcode.Quarantined):
		return c, err
	}
	return c, nil
}
