package completion

import "godwit/transfer/errcode"

// Attention returns why a person should look at a group that has no task yet, or nil. Once the task exists,
// the attention of the task is that of the group.
// The group has total members, of which ended have ended.
func (s *State) Attention(total, ended int) *errcode.Error {
	switch {
	case s.AwaitsRetry():
		return s.Err
	case s.Phase == PhaseOpen && s.AutoEnable.IsZero() && len(s.Adopting) == 0 && total > 0 && ended == total:
		return errcode.Errorf(errcode.WorkNotStarted, "all transfers finished, but the completion group is not enabled")
	}
	return nil
}

// AwaitsRetry reports whether the group has missed its policy, and no other group has taken over its task.
func (s *State) AwaitsRetry() bool { return s.missedPolicy() && !s.HasRetry }

func (s *State) missedPolicy() bool { return s.Phase == PhaseFailed && s.TaskID == "" }

func (m *machine) onRetryCreated() {
	if m.AwaitsRetry() {
		m.HasRetry = true
		m.do(Persist{})
	}
}
