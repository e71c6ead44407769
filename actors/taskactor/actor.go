package taskactor

import (
	"context"
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/record"
	"godwit/internal/panics"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/task"
)

// taskActor runs one background task: see package task. Attempts run in goroutines, which end with
// the actor.
type taskActor struct {
	*entity.Shell
	cfg    *Config
	body   *recordpb.Task
	state  task.State
	exists bool
	timer  *time.Timer
	// stop cancels the running attempt.
	stop context.CancelFunc
	// closed means that further attempts are left to the next owner. stopping means that the running one must end too.
	closed, stopping bool
}

// New returns the actor of a task.
func New(cfg *Config, start entity.Start) actor.Actor {
	t := &taskActor{cfg: cfg}
	t.Shell = entity.New(cfg.Config, start, t)
	return t
}

type (
	taskDue struct{}
)

func (t *taskActor) Restore(ctx actor.Context, body []byte) error {
	entity.StopTimers(t.timer)
	t.body = &recordpb.Task{}
	t.exists = body != nil
	if !t.exists {
		return nil
	}
	if err := proto.Unmarshal(body, t.body); err != nil {
		return errors.New("its record is not readable")
	}
	state, err := record.DecodeTask(t.body, t.cfg.Records.Sealer)
	if err != nil {
		return err
	}
	t.state = state
	t.state.NotBefore = record.MonotonicWait(t.state.NotBefore, t.state.Updated, time.Now())
	if t.state.Phase.Ended() && time.Now().After(t.ExpiresAt(t.state.Finished)) {
		t.exists = false
		t.Queue(entity.Forget{})
		return nil
	}
	t.report(task.Recovered{})
	return nil
}

func (t *taskActor) Encode() (proto.Message, error) {
	return t.body, record.EncodeTask(t.body, &t.state, t.cfg.Records.Sealer)
}

func (t *taskActor) Idle() (bool, time.Time) {
	if !t.exists || !t.state.Phase.Ended() {
		return !t.exists, time.Time{}
	}
	return true, t.ExpiresAt(t.state.Finished)
}

// apply applies an event. It is the only place where the state changes.
func (t *taskActor) apply(ev task.Event) *errcode.Error {
	c := task.Context{Now: time.Now().UTC(), Node: t.cfg.Self.Node, Random: t.cfg.Random(), Leaving: t.closed}
	before := t.state.Phase
	state, effects, refused := task.Apply(t.state, ev, c)
	t.state = state
	t.logFailure(ev, before)
	for _, e := range effects {
		if _, ok := e.(task.Persist); ok {
			t.Queue(entity.Save{})
			continue
		}
		t.Queue(e)
	}
	return refused
}

// report applies an event that cannot be refused.
func (t *taskActor) report(ev task.Event) { _ = t.apply(ev) }

func (t *taskActor) HandleRequest(_ actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	if !t.exists && r.Op != message.OpCreate {
		return taskNotFound(t.At.ID)
	}
	switch r.Op {
	case message.OpCreate:
		return t.create(r, to)
	case message.OpGet:
		t.Answer(to, t.show)
	case message.OpRedeliver:
		return t.answerAfter(to, task.Redeliver{})
	case message.OpTryAgain:
		return t.answerAfter(to, task.TryAgain{})
	case message.OpCancel:
		return t.answerAfter(to, task.Cancel{})
	case message.OpChange:
		return t.change(r, to)
	case message.OpDelete:
		if !t.state.Phase.Ended() {
			return taskNotEnded(t.At.ID)
		}
		t.exists = false
		t.Queue(entity.Forget{})
		t.Answer(to, nil)
	default:
		return entity.Unreadable(r.Op)
	}
	return nil
}

// answerAfter applies an event, and responds when the result is recorded.
func (t *taskActor) answerAfter(to *actor.PID, ev task.Event) *errcode.Error {
	if err := t.apply(ev); err != nil {
		return err
	}
	t.Answer(to, t.show)
	return nil
}

// change changes how the task's webhook is called.
func (t *taskActor) change(r *message.EntityRequest, to *actor.PID) *errcode.Error {
	asked := &recordpb.Task{}
	if err := entity.Decode(r, asked); err != nil {
		return err
	}
	spec, err := record.OpenTask(asked.GetSealed(), t.At.Key(), t.cfg.Records.Sealer)
	if err != nil {
		return record.Quarantined(t.At, err)
	}
	t.body.Sealed = nil // it is encrypted again
	return t.answerAfter(to, task.Update{Spec: *spec})
}

// create creates the task, unless it exists.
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

func (t *taskActor) HandleResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case *taskDue:
		t.report(task.Due{})
	case *deliveryOutcome:
		t.cfg.Reached(groups.PointAttemptMade)
		t.onOutcome(msg)
	case graceOver:
		t.interrupt()
	}
}

func (t *taskActor) count(a *task.Attempt) {
	outcome := "ok"
	if a.Err != nil {
		outcome = "failed"
	}
	t.cfg.Meter.TaskDelivery(outcome)
}

func (t *taskActor) Perform(ctx actor.Context, effect any) {
	switch e := effect.(type) {
	case taskDue:
		t.report(task.Due{})
	case task.Deliver:
		t.cfg.Reached(groups.PointAttemptBegun)
		t.deliver(ctx, e.Number)
	case task.Stop:
		t.interrupt()
	case release:
		t.release(ctx)
	case task.Wait:
		t.wait(ctx, e.Until)
	case task.Report:
		t.cfg.Reached(groups.PointAttemptRecorded)
		t.reportEnd()
	}
}

// deliver starts an attempt, which ends with the actor.
func (t *taskActor) deliver(ctx actor.Context, number int) {
	state := t.state
	c, stop := context.WithCancel(t.Scope)
	t.stop = stop
	if t.stopping { // the stop has come while the start of the attempt was being recorded
		stop()
	}
	t.Go(ctx, func(context.Context) any {
		defer stop()
		return t.cfg.Delivery.attempt(c, &state, number)
	})
}

// reportEnd reports the end of the task to its group, even if this actor stops meanwhile. If the
// message is lost, the group queries the task.
func (t *taskActor) reportEnd() {
	if to, ended := groups.EndOfTask(&t.state); ended != nil {
		c, cancel := context.WithTimeout(context.WithoutCancel(t.Scope), entity.AskTimeout)
		panics.Go(c, func() {
			defer cancel()
			_ = entity.Ask(c, t.cfg.Cluster, to, message.OpTaskEnded, ended, nil)
		})
	}
}

func (t *taskActor) wait(ctx actor.Context, until time.Time) {
	t.timer = t.Reschedule(ctx, t.timer, time.Until(until), &taskDue{})
}

func (t *taskActor) Stopped(actor.Context) { entity.StopTimers(t.timer) }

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
		Message: "there is no task with the ID " + namespace.Plain(id),
	}
}

// taskNotEnded returns the error for deleting a running task, which its group would create again.
func taskNotEnded(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.State,
		Op:      "delete task",
		Subject: id,
		Message: "the task has not ended yet; cancel it first: godwit task cancel " + id,
	}
}
