package taskactor

import (
	"log/slog"

	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// Attention returns why the task needs attention, or nil.
func (t *taskActor) Attention() *errcode.Error { return t.state.Attention() }

// logFailure logs a failed attempt. before is the task's phase before the event.
func (t *taskActor) logFailure(ev task.Event, before task.Phase) {
	s := &t.state
	_, interrupted := ev.(task.Interrupted)
	ended := before == task.PhaseRunning && s.Phase != before
	failed := s.Err != nil && s.Err.Code != errcode.TaskCanceled
	if !ended || !failed || interrupted {
		return
	}
	trigger := slog.String("transfer", s.Transfer)
	switch {
	case s.CompletionGroup != "":
		trigger = slog.String("completion_group", s.CompletionGroup)
	case s.OfSync():
		trigger = slog.String("sync", s.Spec.Tag)
	}
	// Do not log s.Err.Subject, because the path of a webhook URL may be secret.
	logger := t.cfg.Logger.With(slog.String("task", s.ID), trigger, slog.Int("attempts", s.Attempts),
		slog.String("code", string(s.Err.Code)), slog.String("error", s.Err.Message))
	if s.Phase.Ended() {
		logger.Warn("task failed")
	} else {
		logger.Warn("task will be retried")
	}
}
