package taskactor

import (
	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/transfer/task"
)

type (
	// graceOver cancels a stopping task's attempt once the grace period expires.
	graceOver struct{}
	// release is a queued effect that tells the shard that the actor can be stopped.
	release struct{}
)

// setClosed sets whether the task is barred from starting new attempts, as it is while its shard is about to move.
// Lifting the bar starts any attempt that was deferred.
func (t *taskActor) setClosed(ctx actor.Context, closed bool) {
	opens := t.closed && !closed
	t.closed = closed
	if opens && t.Owns() && t.exists {
		t.Queue(taskDue{})
		t.Step(ctx)
	}
}

// runs reports whether an attempt is in progress.
func (t *taskActor) runs() bool { return t.Owns() && t.exists && t.state.Phase == task.PhaseRunning }

// onStopAll cancels the running attempt, and releases the task once the outcome is persisted. Otherwise the next owner
// would assume that the attempt crashed its node, and count it as failed.
func (t *taskActor) onStopAll(ctx actor.Context, msg *message.StopAll) {
	t.closed = true
	t.stopping = true
	switch {
	case !t.Owns():
		t.release(ctx)
	case !t.runs():
		t.Queue(release{})
		t.Step(ctx)
	case t.state.Spec.Kind == task.Exec: // a command's grace period starts after the signal
		t.interrupt()
	default:
		t.Later(ctx, msg.Grace, graceOver{})
	}
}

// interrupt cancels the running attempt, if any.
func (t *taskActor) interrupt() {
	if t.stop != nil {
		t.stop()
	}
}

// onOutcome applies an attempt's outcome. A failure during shutdown counts as an interruption, since the shutdown may
// have caused it.
func (t *taskActor) onOutcome(msg *deliveryOutcome) {
	if t.stopping && msg.Attempt.Err != nil {
		t.report(task.Interrupted{Number: msg.Number, Attempt: msg.Attempt})
	} else {
		t.count(&msg.Attempt)
		t.report(task.Delivered{Number: msg.Number, Attempt: msg.Attempt, Submitted: msg.Submitted})
	}
	if t.stopping {
		t.Queue(release{})
	}
}

func (t *taskActor) release(ctx actor.Context) { ctx.Send(t.Reports, &entity.Released{At: t.At}) }

func (t *taskActor) count(a *task.Attempt) {
	outcome := "ok"
	if a.Err != nil {
		outcome = "failed"
	}
	t.cfg.Meter.TaskDelivery(outcome)
}
