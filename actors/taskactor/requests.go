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

// answerAfter applies an event and responds once the new state is persisted.
func (t *taskActor) answerAfter(to *actor.PID, ev task.Event) *errcode.Error {
	if err := t.apply(ev); err != nil {
		return err
	}
	t.Answer(to, t.show)
	return nil
}

// change updates the task's webhook settings.
func (t *taskActor) change(r *message.EntityRequest, to *actor.PID) *errcode.Error {
	asked := &recordpb.Task{}
	if err := entity.Decode(r, asked); err != nil {
		return err
	}
	spec, err := record.OpenTask(asked.GetSealed(), t.At.Key(), t.cfg.Records.Sealer)
	if err != nil {
		return record.Quarantined(t.At, err)
	}
	t.body.Sealed = nil // force re-encryption
	return t.answerAfter(to, task.Update{Spec: *spec})
}

// create creates the task if it does not exist yet.
func (t *taskActor) create(r *message.EntityRequest, to *actor.PID) *errcode.Error {
	if t.exists {
		t.Answer(to, nil)
		return nil
	}
	asked := &recordpb.Task{}
	if err := entity.Decode(r, asked); err != nil {
		return err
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

// taskNotEnded returns the error for deleting a running task, which its group would create again.
func taskNotEnded(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.State,
		Op:      "delete task",
		Subject: id,
		Message: "task has not finished yet; cancel it first: godwit task cancel " + id,
	}
}
