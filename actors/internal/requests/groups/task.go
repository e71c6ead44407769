package groups

import (
	"context"
	"strings"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/record"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/task"
)

// Task returns a task.
func (s *Requests) Task(ctx context.Context, id string) (Task, error) {
	return s.askTask(ctx, id, message.OpGet)
}

// ReadTask returns the state of a task without its secrets.
func ReadTask(ctx context.Context, through entity.Requester, id string) (task.State, error) {
	var res clusterpb.TaskState
	at := record.Address{Kind: record.KindTask, ID: id}
	if err := entity.Ask(ctx, through, at, message.OpGet, &clusterpb.Empty{}, &res); err != nil {
		return task.State{}, err
	}
	return DecodeTask(&res).State, nil
}

// TryTaskAgain requests one more attempt of a task; see [task.TryAgain].
func TryTaskAgain(ctx context.Context, through entity.Requester, id string) error {
	at := record.Address{Kind: record.KindTask, ID: id}
	return entity.Ask(ctx, through, at, message.OpTryAgain, &clusterpb.Empty{}, nil)
}

// RedeliverTask delivers a task again under the same id.
func (s *Requests) RedeliverTask(ctx context.Context, id string) (Task, error) {
	if _, err := s.deliverableTask(ctx, id); err != nil {
		return Task{}, err
	}
	return s.askTask(ctx, id, message.OpRedeliver)
}

// deliverableTask returns a task, or an error if the task belongs to a completion group that was removed or replaced.
func (s *Requests) deliverableTask(ctx context.Context, id string) (Task, error) {
	found, err := s.Task(ctx, id)
	t := &found.State
	if err != nil || t.CompletionGroup == "" || !strings.HasPrefix(namespace.Plain(t.ID), completion.TaskID("", "")) {
		return found, err
	}
	g, err := s.askCompletion(ctx, t.CompletionGroup, message.OpGet)
	replaced := err == nil && completion.TaskID(t.CompletionGroup, g.State.Run) != t.ID
	if errcode.Has(err, errcode.CompletionNotFound) || replaced {
		err = errcode.Errorf(errcode.State, "cannot deliver the task: completion group %s was removed or replaced; remove the task with: godwit task rm %s", t.CompletionGroup, t.ID)
	}
	return found, err
}

// CancelTask cancels a task.
func (s *Requests) CancelTask(ctx context.Context, id string) (Task, error) {
	return s.askTask(ctx, id, message.OpCancel)
}

// UpdateTask changes the webhook that a task calls: see task.Update.
func (s *Requests) UpdateTask(ctx context.Context, id string, spec task.Spec) (Task, error) {
	if spec.URL != "" {
		if e := s.checkTask(namespace.Of(id), &spec); e != nil {
			return Task{}, e
		}
	}
	found, err := s.deliverableTask(ctx, id)
	if err != nil {
		return Task{}, err
	}
	at := record.Address{Kind: record.KindTask, ID: found.State.ID}
	sealed, err := record.SealTask(&spec, at.Key(), s.sealer)
	if err != nil {
		return Task{}, errcode.Errorf(errcode.Internal, "%v", err)
	}
	var res clusterpb.TaskState
	if err := entity.Ask(ctx, s.cluster, at, message.OpChange, &recordpb.Task{Sealed: sealed}, &res); err != nil {
		return Task{}, err
	}
	return DecodeTask(&res), nil
}

// DeleteTask deletes a finished task. It first reports the outcome to the task's group, which would otherwise consider
// the task lost.
func (s *Requests) DeleteTask(ctx context.Context, id string) error {
	found, err := s.Task(ctx, id)
	if err != nil {
		return err
	}
	t := &found.State
	if to, report := EndOfTask(t); report != nil {
		var res clusterpb.CompletionState
		err := entity.Ask(ctx, s.cluster, to, message.OpTaskEnded, report, &res)
		phase := completion.Phase(res.GetGroup().GetPhase())
		unfinished := phase != "" && !phase.Ended()
		if err == nil && unfinished {
			err = &errcode.Error{
				Code:    errcode.Overloaded,
				Op:      "delete task",
				Subject: t.ID,
				Message: "task is still in use by its completion group",
			}
		}
		if err != nil && backend.AsError(err).Code != errcode.CompletionNotFound {
			return err
		}
	}
	return s.ask(ctx, record.Address{Kind: record.KindTask, ID: t.ID}, message.OpDelete, nil)
}

// askTask sends a request to a task. The ID may also have the form "task_NAME", which refers to the current task of
// completion group NAME.
func (s *Requests) askTask(ctx context.Context, id, op string) (Task, error) {
	var res clusterpb.TaskState
	err := s.ask(ctx, record.Address{Kind: record.KindTask, ID: id}, op, &res)
	ns, plain := namespace.Split(id)
	if name, ok := strings.CutPrefix(plain, completion.TaskID("", "")); ok && errcode.Has(err, errcode.TaskNotFound) {
		var group clusterpb.CompletionState
		if s.ask(ctx, completionAt(namespace.Qualify(ns, name)), message.OpGet, &group) == nil && group.GetGroup().GetTask() != "" {
			err = s.ask(ctx, record.Address{Kind: record.KindTask, ID: group.GetGroup().GetTask()}, op, &res)
		}
	}
	if err != nil {
		return Task{}, err
	}
	return DecodeTask(&res), nil
}

// Tasks lists tasks by id. With omitHealthy, it may leave out those that need no attention.
func (s *Requests) Tasks(ctx context.Context, after string, limit int, omitHealthy bool) ([]Task, bool, error) {
	q := entity.Query{Kind: record.KindTask, After: after, Limit: limit, OmitHealthy: omitHealthy}
	return entity.Page(ctx, s.cluster, q, errcode.TaskNotFound, s.forList().Task, func(id string, why *errcode.Error) Task {
		return Task{State: task.State{ID: id, Phase: task.PhaseDeadLetter, Err: why}}
	})
}

// EndOfTask returns the address of a task's completion group and the report that tells the group the task's outcome.
// The report is nil if no group is waiting for the task or if the task is unfinished. The latter happens when the task
// is redelivered after the report was queued.
func EndOfTask(t *task.State) (record.Address, *recordpb.Task) {
	if !t.Phase.Ended() || t.CompletionGroup == "" || t.Spec.Kind == task.Notification {
		return record.Address{}, nil
	}
	ended := &recordpb.Task{Id: t.ID}
	if t.Phase != task.PhaseSucceeded {
		ended.Error = record.EncodeError(t.Err)
	}
	return completionAt(t.CompletionGroup), ended
}

// TaskCreator creates tasks for an actor that must record that it has done so. It keeps a state store rollback from
// losing the task while the actor's record still says that it was created.
type TaskCreator struct {
	Config  *entity.Config
	Cluster entity.Requester
}

// Create is like [CreateTask], but also ensures that the calling actor's later writes cannot survive a rollback that
// loses the task.
//
// A state store rollback loses the most recent writes, but writes after the rollback may succeed. The actor therefore
// writes its own record and then reads the task back. That read detects an earlier rollback. A later rollback cannot
// lose the task without also losing the actor's write, on which all its later writes are conditional.
func (c TaskCreator) Create(ctx context.Context, state *task.State, flush owner.Flush) error {
	records := c.Config.Records
	for {
		if err := CreateTask(ctx, c.Cluster, records.Sealer, state); err != nil || !c.Config.MayRollBack {
			return err
		}
		if err := flush(ctx); err != nil {
			return err
		}
		stored, failure := records.ReadEntity(ctx, record.Address{Kind: record.KindTask, ID: state.ID})
		if failure != nil {
			return failure
		}
		if stored.Version != "" {
			return nil
		}
		if err := retry.Sleep(ctx, entity.RetryInterval); err != nil {
			return err
		}
	}
}
