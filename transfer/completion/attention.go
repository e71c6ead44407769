package completion

import "godwit/transfer/errcode"

// Attention returns the reason a group without a task needs attention, or nil. Once the task exists, the group needs
// attention whenever the task does. total is the number of members, and ended is the number of finished members.
func (s *State) Attention(total, ended int) *errcode.Error {
	awaitsUser := s.Phase == PhaseOpen && s.AutoEnable.IsZero()
	allEnded := len(s.Adopting) == 0 && total > 0 && ended == total
	switch {
	case s.AwaitsRetry():
		return s.Err
	case awaitsUser && allEnded:
		return errcode.Errorf(errcode.WorkNotStarted, "all transfers finished, but the completion group is not enabled")
	}
	return nil
}

// AwaitsRetry reports whether the group failed to meet its policy and has not yet been retried by a new group.
func (s *State) AwaitsRetry() bool { return s.missedPolicy() && !s.HasRetry }

func (s *State) missedPolicy() bool { return s.Phase == PhaseFailed && s.TaskID == "" }

func (m *machine) onRetryCreated() {
	if m.AwaitsRetry() {
		m.HasRetry = true
		m.do(Persist{})
	}
}
