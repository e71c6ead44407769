package taskactor

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/task"
)

// Requests handled by a task's actor. Commands that only change the task's state use [task.Event] instead.
type (
	createTask    struct{ task *recordpb.Task }
	changeTask    struct{ task *recordpb.Task }
	getTask       struct{}
	cancelWaiting struct{} // cancels the task only if it is certain that it never started
	deleteTask    struct{}
)

// decodeRequest converts a request from its wire format.
func decodeRequest(r *message.EntityRequest) (any, *errcode.Error) {
	switch r.Op {
	case message.OpCreate:
		c := createTask{&recordpb.Task{}}
		return c, entity.Decode(r, c.task)
	case message.OpChange:
		c := changeTask{&recordpb.Task{}}
		return c, entity.Decode(r, c.task)
	case message.OpGet:
		return getTask{}, nil
	case message.OpCancelWaiting:
		return cancelWaiting{}, nil
	case message.OpDelete:
		return deleteTask{}, nil
	case message.OpRedeliver:
		return task.Redeliver{}, nil
	case message.OpTryAgain:
		return task.TryAgain{}, nil
	case message.OpInsist:
		return task.Insist{}, nil
	case message.OpCancel:
		return task.Cancel{}, nil
	}
	return nil, entity.Unreadable(r.Op)
}

// answerAfter applies an event and responds once the new state is persisted.
func (t *taskActor) answerAfter(to *actor.PID, ev task.Event) *errcode.Error {
	if err := t.apply(ev); err != nil {
		return err
	}
	t.Answer(to, t.show)
	return nil
}

// change updates the task's webhook settings.
func (t *taskActor) change(asked *recordpb.Task, to *actor.PID) *errcode.Error {
	spec, err := record.OpenTask(asked.GetSealed(), t.At.Key(), t.cfg.Records.Sealer)
	if err != nil {
		return record.Quarantined(t.At, err)
	}
	t.body.Sealed = nil // force re-encryption
	return t.answerAfter(to, task.Update{Spec: *spec})
}

// create creates the task if it does not exist yet.
func (t *taskActor) create(asked *recordpb.Task, to *actor.PID) *errcode.Error {
	if t.exists {
		t.Answer(to, nil)
		return nil
	}
	state, err := record.DecodeTask(asked, t.cfg.Records.Sealer)
	if err != nil {
		return record.Quarantined(t.At, err)
	}
	t.state = task.New(t.At.ID, state.Spec, time.Now().UTC())
	t.state.CompletionGroup = state.CompletionGroup
	t.state.Transfer = state.Transfer
	t.exists = true
	t.body = &recordpb.Task{}
	t.Queue(entity.Save{})
	t.Answer(to, nil)
	t.Queue(taskDue{})
	return nil
}

func (t *taskActor) show() proto.Message {
	body := &recordpb.Task{}
	record.EncodePublicTask(body, &t.state)
	shown := &clusterpb.TaskState{Task: body, Etag: t.ETag()}
	if t.state.OfSync() {
		shown.Sync = t.state.Spec.Tag
	}
	return shown
}

func taskNotFound(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.TaskNotFound,
		Op:      "find task",
		Subject: id,
		Message: "task " + namespace.Plain(id) + " not found",
	}
}

// taskNotEnded returns the error for an attempt to delete an unfinished task. This is not allowed because the task's
// group would recreate it.
func taskNotEnded(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.State,
		Op:      "delete task",
		Subject: id,
		Message: "task has not finished yet; cancel it first: godwit task cancel " + id,
	}
}
