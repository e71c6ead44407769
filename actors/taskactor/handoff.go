package taskactor

import (
	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/transfer/task"
)

type (
	// graceOver ends the attempt of a task that is being stopped.
	graceOver struct{}
	// release is the effect that tells the shard that it may stop the actor.
	release struct{}
)

// setClosed holds back further attempts, or makes up for the one that was held back.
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

// onStopAll ends the attempt, and releases the task when the outcome is recorded. The next owner would otherwise
// take the attempt for one that has crashed its node, and count it as failed.
func (t *taskActor) onStopAll(ctx actor.Context, msg *message.StopAll) {
	t.closed = true
	t.stopping = true
	switch {
	case !t.Owns():
		t.release(ctx)
	case !t.runs():
		t.Queue(release{})
		t.Step(ctx)
	case t.state.Spec.Kind == task.Exec: // a command has its grace period after the signal
		t.interrupt()
	default:
		t.Later(ctx, msg.Grace, graceOver{})
	}
}

// interrupt cancels the attempt, if one has begun.
func (t *taskActor) interrupt() {
	if t.stop != nil {
		t.stop()
	}
}

// onOutcome applies the outcome of an attempt. Any failure during a stop may be due to the stop.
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
