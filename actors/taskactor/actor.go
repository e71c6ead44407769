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

// logic runs one background task: see package task. Attempts run in goroutines, which end with
// the actor.
type logic struct {
	*entity.Shell
	cfg    *Config
	body   *recordpb.Task
	state  task.State
	exists bool
	timer  *time.Timer
	// stop cancels the running attempt.
	stop context.CancelFunc
}

// New returns the actor of a task.
func New(cfg *Config, start entity.Start) actor.Actor {
	l := &logic{cfg: cfg}
	l.Shell = entity.New(cfg.Config, start, l)
	return l
}

type (
	taskDue struct{}
)

func (l *logic) Restore(ctx actor.Context, body []byte) error {
	entity.StopTimers(l.timer)
	l.body = &recordpb.Task{}
	l.exists = body != nil
	if !l.exists {
		return nil
	}
	if err := proto.Unmarshal(body, l.body); err != nil {
		return errors.New("its record is not readable")
	}
	state, err := record.DecodeTask(l.body, l.cfg.Records.Sealer)
	if err != nil {
		return err
	}
	l.state = state
	l.state.NotBefore = record.MonotonicWait(l.state.NotBefore, l.state.Updated, time.Now())
	if l.state.Phase.Ended() && time.Now().After(l.ExpiresAt(l.state.Finished)) {
		l.exists = false
		l.Queue(entity.Forget{})
		return nil
	}
	l.report(task.Recovered{})
	return nil
}

func (l *logic) Encode() (proto.Message, error) {
	return l.body, record.EncodeTask(l.body, &l.state, l.cfg.Records.Sealer)
}

func (l *logic) Idle() (bool, time.Time) {
	if !l.exists || !l.state.Phase.Ended() {
		return !l.exists, time.Time{}
	}
	return true, l.ExpiresAt(l.state.Finished)
}

// apply applies an event. It is the only place where the state changes.
func (l *logic) apply(ev task.Event) *errcode.Error {
	c := task.Context{Now: time.Now().UTC(), Node: l.cfg.Self.Node, Random: l.cfg.Random()}
	state, effects, refused := task.Apply(l.state, ev, c)
	l.state = state
	for _, e := range effects {
		if _, ok := e.(task.Persist); ok {
			l.Queue(entity.Save{})
			continue
		}
		l.Queue(e)
	}
	return refused
}

// report applies an event that cannot be refused.
func (l *logic) report(ev task.Event) { _ = l.apply(ev) }

func (l *logic) HandleRequest(_ actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	if !l.exists && r.Op != message.OpCreate {
		return taskNotFound(l.At.ID)
	}
	switch r.Op {
	case message.OpCreate:
		return l.create(r, to)
	case message.OpGet:
		l.Answer(to, l.show)
	case message.OpRedeliver:
		return l.answerAfter(to, task.Redeliver{})
	case message.OpTryAgain:
		return l.answerAfter(to, task.TryAgain{})
	case message.OpCancel:
		return l.answerAfter(to, task.Cancel{})
	case message.OpChange:
		return l.change(r, to)
	case message.OpDelete:
		if !l.state.Phase.Ended() {
			return taskNotEnded(l.At.ID)
		}
		l.exists = false
		l.Queue(entity.Forget{})
		l.Answer(to, nil)
	default:
		return entity.Unreadable(r.Op)
	}
	return nil
}

// answerAfter applies an event, and responds when the result is recorded.
func (l *logic) answerAfter(to *actor.PID, ev task.Event) *errcode.Error {
	if err := l.apply(ev); err != nil {
		return err
	}
	l.Answer(to, l.show)
	return nil
}

// change changes how the task's webhook is called.
func (l *logic) change(r *message.EntityRequest, to *actor.PID) *errcode.Error {
	asked := &recordpb.Task{}
	if err := entity.Decode(r, asked); err != nil {
		return err
	}
	spec, err := record.OpenTask(asked.GetSealed(), l.At.Key(), l.cfg.Records.Sealer)
	if err != nil {
		return record.Quarantined(l.At, err)
	}
	l.body.Sealed = nil // it is encrypted again
	return l.answerAfter(to, task.Update{Spec: *spec})
}

// create creates the task, unless it exists.
func (l *logic) create(r *message.EntityRequest, to *actor.PID) *errcode.Error {
	if l.exists {
		l.Answer(to, nil)
		return nil
	}
	asked := &recordpb.Task{}
	if err := entity.Decode(r, asked); err != nil {
		return err
	}
	state, err := record.DecodeTask(asked, l.cfg.Records.Sealer)
	if err != nil {
		return record.Quarantined(l.At, err)
	}
	l.state = task.New(l.At.ID, state.Spec, time.Now().UTC())
	l.state.CompletionGroup = state.CompletionGroup
	l.state.Transfer = state.Transfer
	l.exists = true
	l.body = &recordpb.Task{}
	l.Queue(entity.Save{})
	l.Answer(to, nil)
	l.Queue(taskDue{})
	return nil
}

func (l *logic) HandleResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case *taskDue:
		l.report(task.Due{})
	case *deliveryOutcome:
		l.cfg.Reached(groups.PointAttemptMade)
		l.count(&msg.Attempt)
		l.report(task.Delivered{Number: msg.Number, Attempt: msg.Attempt, Submitted: msg.Submitted})
	}
}

func (l *logic) count(a *task.Attempt) {
	outcome := "ok"
	if a.Err != nil {
		outcome = "failed"
	}
	l.cfg.Meter.TaskDelivery(outcome)
}

func (l *logic) Perform(ctx actor.Context, effect any) {
	switch e := effect.(type) {
	case taskDue:
		l.report(task.Due{})
	case task.Deliver:
		l.cfg.Reached(groups.PointAttemptBegun)
		l.deliver(ctx, e.Number)
	case task.Stop:
		l.stop()
	case task.Wait:
		l.wait(ctx, e.Until)
	case task.Report:
		l.cfg.Reached(groups.PointAttemptRecorded)
		l.reportEnd()
	}
}

// deliver starts an attempt, which ends with the actor.
func (l *logic) deliver(ctx actor.Context, number int) {
	state := l.state
	c, stop := context.WithCancel(l.Scope)
	l.stop = stop
	l.Go(ctx, func(context.Context) any {
		defer stop()
		return l.cfg.Delivery.attempt(c, &state, number)
	})
}

// reportEnd reports the end of the task to its group, even if this actor stops meanwhile. If the
// message is lost, the group queries the task.
func (l *logic) reportEnd() {
	if to, ended := groups.EndOfTask(&l.state); ended != nil {
		c, cancel := context.WithTimeout(context.WithoutCancel(l.Scope), entity.AskTimeout)
		panics.Go(c, func() {
			defer cancel()
			_ = entity.Ask(c, l.cfg.Cluster, to, message.OpTaskEnded, ended, nil)
		})
	}
}

func (l *logic) wait(ctx actor.Context, until time.Time) {
	l.timer = l.Reschedule(ctx, l.timer, time.Until(until), &taskDue{})
}

func (l *logic) Stopped(actor.Context) { entity.StopTimers(l.timer) }

func (l *logic) show() proto.Message {
	body := &recordpb.Task{}
	record.EncodePublicTask(body, &l.state)
	shown := &clusterpb.TaskState{Task: body, Etag: l.ETag()}
	if l.state.OfSync() {
		shown.Sync = l.state.Spec.Tag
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
