package task

import "godwit/transfer/errcode"

// alarmingFailures is the number of failed attempts after which a task needs attention. The first failure is
// retried within seconds, but the second only after minutes.
const alarmingFailures = 2

// Attention returns the reason the task needs attention, or nil. A task needs attention if it keeps failing or was
// abandoned without being canceled.
func (s *State) Attention() *errcode.Error {
	failures := s.Planned
	if s.Phase == PhaseRunning {
		failures--
	}
	failed := s.Err != nil && s.Err.Code != errcode.TaskCanceled
	alarming := s.Phase.Ended() || failures >= alarmingFailures
	if !failed || !alarming {
		return nil
	}
	return s.Err
}
