package taskactor

import (
	"context"
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/record"
	"godwit/internal/panics"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// A task's actor goes through these steps, which the embedded [entity.Shell] drives:
//
//	Load       decode the record; requests are stashed until then
//	OnRequest  createTask from a group, transfer or sync; getTask, commands and others from clients
//	apply      pass an event to the state machine, and queue the effects that it returns
//	Execute    start the next effect: an attempt, Wait for the backoff, AwaitPermit, or Report the result
//	OnResult   deliveryOutcome, taskDue and granted permits from goroutines and timers; events go back to apply
//	OnIdle     let the shard passivate the actor once the task has finished
//	OnStop     stop the timer

// taskActor runs one background task. Each attempt runs in a goroutine that is canceled when the actor stops.
type taskActor struct {
	*entity.Shell
	cfg *Config

	state  task.State
	body   *recordpb.Task // the encoded state
	exists bool           // the record exists or is being created

	timer    *time.Timer        // sends the next taskDue
	stop     context.CancelFunc // cancels the running attempt
	closed   bool               // further attempts are left to the next owner (handoff.go)
	stopping bool               // the running attempt must stop too
	awaited  *target            // the target that the task is waiting for, or nil
}

// taskDue signals that the next attempt may start.
type taskDue struct{}

// attempt is the effect that starts an attempt.
type attempt struct {
	number int
	permit *permit
}

// New returns the actor for a task.
func New(cfg *Config, start entity.Start) actor.Actor {
	t := &taskActor{cfg: cfg}
	t.Shell = entity.New(cfg.Config, start, t)
	return t
}

// Receive implements actor.Actor. It handles shard migration messages and delegates all others to [entity.Shell].
func (t *taskActor) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *message.AskPins:
		// If the shard is about to move and the task is still waiting for its turn to run, leave it to the shard's next
		// owner. Starting it here could double the time needed to drain the node.
		waitsForTurn := t.closed || t.awaited != nil
		deferred := msg.Moving && waitsForTurn
		t.setClosed(ctx, msg.Closed || t.stopping || deferred)
		msg.Respond(ctx, t.runs())
	case *message.StopAll:
		t.onStopAll(ctx, msg)
	default:
		t.Shell.Receive(ctx)
	}
}

// Load decodes the task's record. body is nil if the task does not exist.
func (t *taskActor) Load(ctx actor.Context, body []byte) error {
	entity.StopTimers(t.timer)
	t.awaited = nil // the wait was canceled with the previous scope
	t.body = &recordpb.Task{}
	t.exists = body != nil
	if !t.exists {
		return nil
	}
	if err := proto.Unmarshal(body, t.body); err != nil {
		return errors.New("failed to decode record")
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

// OnRequest handles a request from a client or from the task's creator.
func (t *taskActor) OnRequest(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	decoded, err := decodeRequest(r)
	if _, creates := decoded.(createTask); !t.exists && !creates {
		return taskNotFound(t.At.ID)
	}
	if err != nil {
		return err
	}
	switch msg := decoded.(type) {
	case createTask:
		return t.create(msg.task, to)
	case getTask:
		t.Answer(to, t.show)
	case task.Event:
		return t.answerAfter(to, msg)
	case cancelWaiting:
		if t.state.Attempts > 0 || t.state.Spec.Kind != task.Exec { // a previous owner may have sent a request without recording it
			return errcode.Errorf(errcode.State, "task may have started")
		}
		return t.answerAfter(to, task.Cancel{})
	case changeTask:
		return t.change(msg.task, to)
	case deleteTask:
		if !t.state.Phase.Ended() {
			return taskNotEnded(t.At.ID)
		}
		t.exists = false
		t.Queue(entity.Forget{})
		t.Answer(to, nil)
	default:
		owner.ReportUnknown(ctx, msg)
	}
	return nil
}

// apply passes an event to the state machine and queues the resulting effects. Every phase change goes through applyWith.
func (t *taskActor) apply(ev task.Event) *errcode.Error { return t.applyWith(ev, t.tryAcquire()) }

// applyWith is like apply, but takes a permit, which may be nil. The permit is used if the event starts an attempt, and
// is released otherwise.
func (t *taskActor) applyWith(ev task.Event, p *permit) *errcode.Error {
	c := task.Context{Now: time.Now().UTC(), Node: t.cfg.Self.Node, Random: t.cfg.Random(), Leaving: t.closed, Throttled: p == nil}
	before := t.state.Phase
	state, effects, refused := task.Apply(t.state, ev, c)
	t.state = state
	t.logFailure(ev, before)
	for _, e := range effects {
		switch e := e.(type) {
		case task.Persist:
			t.Queue(entity.Save{})
		case task.Deliver:
			t.Queue(attempt{e.Number, p})
			p = nil
			t.awaited = nil
		default:
			t.Queue(e)
		}
	}
	p.release()
	return refused
}

// report applies an internal event, which never fails.
func (t *taskActor) report(ev task.Event) { _ = t.apply(ev) }

// Execute starts the next queued effect.
func (t *taskActor) Execute(ctx actor.Context, effect any) {
	switch e := effect.(type) {
	case taskDue:
		t.report(task.Due{})
	case attempt:
		t.cfg.Reached(groups.PointAttemptBegun)
		t.deliver(ctx, e)
	case task.AwaitPermit:
		t.awaitPermit(ctx)
	case task.Stop:
		t.interrupt()
	case release:
		t.release(ctx)
	case task.Wait:
		t.timer = t.Reschedule(ctx, t.timer, time.Until(e.Until), &taskDue{})
	case task.Report:
		t.cfg.Reached(groups.PointAttemptRecorded)
		t.reportEnd()
	default:
		owner.ReportUnknown(ctx, e)
	}
}

// deliver starts an attempt in a goroutine. That goroutine releases the permit, because a canceled command can outlive
// the actor.
func (t *taskActor) deliver(ctx actor.Context, a attempt) {
	releasePermit := a.permit.detach()
	state := t.state
	c, stop := context.WithCancel(t.Scope)
	t.stop = stop
	if t.stopping { // StopAll arrived while the start of the attempt was being persisted
		stop()
	}
	t.Go(ctx, func(context.Context) any {
		defer stop()
		defer releasePermit()
		return t.cfg.Delivery.attempt(c, &state, a.number)
	})
}

// reportEnd sends the task's result to its completion group in the background. Delivery is best effort, since the group also
// polls the task.
func (t *taskActor) reportEnd() {
	if to, ended := groups.EndOfTask(&t.state); ended != nil {
		c, cancel := context.WithTimeout(context.WithoutCancel(t.Scope), entity.AskTimeout)
		panics.Go(c, func() {
			defer cancel()
			_ = entity.Ask(c, t.cfg.Cluster, to, message.OpTaskEnded, ended, nil)
		})
	}
}

// Encode returns the record to persist.
func (t *taskActor) Encode() (proto.Message, error) {
	return t.body, record.EncodeTask(t.body, &t.state, t.cfg.Records.Sealer)
}

// OnResult handles a message from one of the actor's goroutines or timers.
func (t *taskActor) OnResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case *taskDue:
		t.report(task.Due{})
	case clock.Jumped:
		if !t.state.NotBefore.IsZero() {
			t.state.NotBefore = record.MonotonicWait(t.state.NotBefore.Round(0), t.state.Updated, time.Now())
			t.report(task.Due{})
		}
	case *permit:
		t.onPermit(msg)
	case *deliveryOutcome:
		t.cfg.Reached(groups.PointAttemptMade)
		t.onOutcome(msg)
	case graceOver:
		t.interrupt()
	default:
		owner.ReportUnknown(ctx, msg)
	}
}

// OnIdle reports whether the actor may be passivated, and when its record expires.
func (t *taskActor) OnIdle() (bool, time.Time) {
	if !t.exists || !t.state.Phase.Ended() {
		return !t.exists, time.Time{}
	}
	return true, t.ExpiresAt(t.state.Finished)
}

// OnStop stops the timer.
func (t *taskActor) OnStop(actor.Context) { entity.StopTimers(t.timer) }
