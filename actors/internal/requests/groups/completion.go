package groups

import (
	"context"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/task"
)

// CreateCompletion creates a completion group, or returns the existing one if the specs are the
// same; the bool reports whether it was created.
func (s *Requests) CreateCompletion(ctx context.Context, spec completion.Spec) (Completion, bool, error) {
	return s.createCompletion(ctx, message.OpCreate, completion.State{Spec: spec})
}

func (s *Requests) createCompletion(ctx context.Context, op string, state completion.State) (Completion, bool, error) {
	if e := s.checkTask(namespace.Of(state.Spec.ID), state.Spec.Task); e != nil {
		return Completion{}, false, e
	}
	body := &recordpb.CompletionGroup{}
	if err := record.EncodeCompletion(body, &state, s.sealer); err != nil {
		return Completion{}, false, errcode.Errorf(errcode.Internal, "%v", err)
	}
	var res clusterpb.CompletionState
	if err := entity.Ask(ctx, s.cluster, completionAt(state.Spec.ID), op, body, &res); err != nil {
		return Completion{}, false, err
	}
	c, err := s.withTask(ctx, DecodeCompletion(&res))
	return c, res.GetCreated(), err
}

// Completion returns a completion group.
func (s *Requests) Completion(ctx context.Context, id string) (Completion, error) {
	c, err := s.askCompletion(ctx, id, message.OpGet)
	s.noteRetry(ctx, &c.State)
	s.noteNoRetry(ctx, &c.State)
	return c, err
}

// ReadCompletion returns a completion group with all its members.
func ReadCompletion(ctx context.Context, through entity.Requester, id string) (Completion, *errcode.Error) {
	var res clusterpb.CompletionState
	if err := entity.Ask(ctx, through, completionAt(id), message.OpMembers, &clusterpb.Empty{}, &res); err != nil {
		return Completion{}, backend.AsError(err)
	}
	return DecodeCompletion(&res), nil
}

func completionAt(id string) record.Address {
	return record.Address{Kind: record.KindCompletion, ID: id}
}

// EnableCompletion closes a group to new members and allows it to trigger its task. It does nothing if the group is
// already enabled.
func (s *Requests) EnableCompletion(ctx context.Context, id string) (Completion, error) {
	return s.askCompletion(ctx, id, message.OpEnable)
}

// CancelCompletion finishes a group without running its task. It fails if the task may already have started, and does
// nothing if the group is already canceled.
func (s *Requests) CancelCompletion(ctx context.Context, id string) (Completion, error) {
	err := s.ask(ctx, completionAt(id), message.OpCancel, nil)
	if err == nil || (errcode.Has(err, errcode.State) && s.cancelWaitingTask(ctx, id)) {
		return s.Completion(ctx, id)
	}
	return Completion{}, err
}

// cancelWaitingTask cancels a group's task if it is a command that is still waiting for permission to start. It reports
// whether the group finished as a result.
func (s *Requests) cancelWaitingTask(ctx context.Context, id string) bool {
	t, err := s.askTask(ctx, completion.TaskID(id, ""), message.OpCancelWaiting)
	to, report := EndOfTask(&t.State)
	return err == nil && entity.Ask(ctx, s.cluster, to, message.OpTaskEnded, report, nil) == nil
}

func (s *Requests) askCompletion(ctx context.Context, id, op string) (Completion, error) {
	var res clusterpb.CompletionState
	if err := s.ask(ctx, completionAt(id), op, &res); err != nil {
		return Completion{}, err
	}
	return s.withTask(ctx, DecodeCompletion(&res))
}

// Completions lists completion groups by id. With omitHealthy, it may leave out those that need no attention.
func (s *Requests) Completions(ctx context.Context, after string, limit int, omitHealthy bool) ([]Completion, bool, error) {
	q := entity.Query{Kind: record.KindCompletion, After: after, Limit: limit, OmitHealthy: omitHealthy}
	return entity.Page(ctx, s.cluster, q, errcode.CompletionNotFound, s.forList().Completion, func(id string, why *errcode.Error) Completion {
		return Completion{State: completion.State{Spec: completion.Spec{ID: id}, Phase: completion.PhaseFailed, Err: why}}
	})
}

// DeleteCompletion removes a group that is finished or has no members. With force, it also removes any open group. A
// task cannot run without its group, so the call fails with state.conflict until a failed task is canceled or removed.
func (s *Requests) DeleteCompletion(ctx context.Context, id string, force bool) error {
	c, err := s.askCompletion(ctx, id, message.OpGet)
	if err != nil {
		return err
	}
	if c.State.Phase.Ended() && c.awaitsTask() && !wasCanceled(&c.Task.State) {
		return undeliveredError("the group's task has not succeeded", &c.Task.State)
	}
	return entity.Ask(ctx, s.cluster, completionAt(id), message.OpDelete, &clusterpb.DeleteCompletionCall{Force: force}, nil)
}

func wasCanceled(t *task.State) bool {
	return t.Phase.Ended() && t.Err != nil && t.Err.Code == errcode.TaskCanceled
}

// withTask returns c with the state of its task added. A missing or quarantined task is left out rather than reported
// as an error.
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
