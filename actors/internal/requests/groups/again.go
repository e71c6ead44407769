package groups

import (
	"context"
	"time"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/internal/retry"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// attemptWait is how long RecreateCompletion waits for an extra attempt of a task. It is shorter than the client's
// request timeout.
const attemptWait = 20 * time.Second

// RecreateCompletion is like CreateCompletion, but replaces a finished group. A task cannot run without its group, so
// a failed task gets an extra attempt first, and the call fails with state.conflict unless that succeeds.
func (s *Requests) RecreateCompletion(ctx context.Context, spec completion.Spec) (Completion, bool, error) {
	return s.recreateCompletion(ctx, completion.State{Spec: spec})
}

func (s *Requests) recreateCompletion(ctx context.Context, state completion.State) (Completion, bool, error) {
	old, err := s.askCompletion(ctx, state.Spec.ID, message.OpGet)
	if old.awaitsTask() {
		err = s.finishTask(ctx, &old.Task.State)
	}
	if err != nil && !errcode.Has(err, errcode.CompletionNotFound) {
		return Completion{}, false, err
	}
	return s.createCompletion(ctx, message.OpCreateAgain, state)
}

// awaitsTask reports whether the group has a task that has not succeeded. A command that was canceled before it
// started does not count, because that is how [Requests.CancelCompletion] cancels a group.
func (c *Completion) awaitsTask() bool {
	if c.Task == nil || c.State.Phase == completion.PhaseDone {
		return false
	}
	t := &c.Task.State
	return t.Spec.Kind != task.Exec || t.Attempts > 0 || !t.Phase.Ended()
}

// finishTask gives a failed task an extra attempt. It tells the group if the task has succeeded, and fails otherwise.
func (s *Requests) finishTask(ctx context.Context, t *task.State) error {
	problem := "the group's task has not succeeded yet"
	if t.MayInsist(time.Now()) && s.attemptTask(ctx, t) && t.Err != nil {
		problem = "another attempt at the group's task failed: " + errcode.WithoutAdvice(t.Err.Message)
	}
	if t.Phase != task.PhaseSucceeded {
		return undeliveredError(problem, t)
	}
	to, report := EndOfTask(t)
	return entity.Ask(ctx, s.cluster, to, message.OpTaskEnded, report, nil)
}

// undeliveredError returns the error for a request that would leave a task without its group.
func undeliveredError(problem string, t *task.State) error {
	discard := "godwit task rm " + t.ID
	if !t.Phase.Ended() {
		discard = "godwit task cancel " + t.ID + " && " + discard
	}
	return errcode.Errorf(errcode.State, "%s; to try again: godwit task redeliver %s; to discard the task: %s", problem, t.ID, discard)
}

// attemptTask requests an extra attempt, updates t, and reports whether the attempt has ended. One that takes longer
// than attemptWait continues in the background.
func (s *Requests) attemptTask(ctx context.Context, t *task.State) bool {
	ctx, cancel := context.WithTimeout(ctx, attemptWait)
	defer cancel()
	awaited := t.Attempts
	if t.Phase != task.PhaseRunning {
		awaited++
	}
	for op := message.OpInsist; ; op = message.OpGet {
		found, err := s.askTask(ctx, t.ID, op)
		if err != nil {
			return false
		}
		*t = found.State
		if t.Attempts >= awaited && t.Phase != task.PhaseRunning {
			return true
		}
		if retry.Sleep(ctx, groupPoll) != nil {
			return false
		}
	}
}
