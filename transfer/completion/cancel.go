package completion

import "godwit/transfer/errcode"

// canceledRun replaces the run of a canceled group. Each attempt of a task checks that its ID matches the run of its
// group, so a task that a former owner creates after the cancellation does nothing.
const canceledRun = "canceled"

// WasCanceled reports whether a user ended the group before its decision.
func (s *State) WasCanceled() bool {
	return s.missedPolicy() && s.Err != nil && s.Err.Code == errcode.TaskCanceled
}

// onCancel ends the group without a decision. With HasRetry and no unsuccessful members, the failed group needs no
// attention and cannot be retried, also on a node of 0.9.0.
func (m *machine) onCancel(taskExists bool) *errcode.Error {
	decided := m.memory.decision != nil
	switch {
	case m.WasCanceled():
		return nil
	case m.Phase.Ended(), decided && m.outcome().Ended():
		return m.refuse(errcode.State, "cancel", "group has already finished")
	case m.Phase == PhaseTriggered, decided, taskExists:
		return m.refuse(errcode.State, "cancel", "task is already queued or running; to stop it: godwit task cancel "+TaskID(m.Spec.ID, m.Run))
	case m.MembersUnread, len(m.Adopting) > 0:
		return m.refuse(errcode.Overloaded, "cancel", "members are still being loaded; try again")
	}
	m.Phase = PhaseFailed
	m.Err = errcode.Errorf(errcode.TaskCanceled, "completion group was canceled")
	m.Finished = m.now
	m.Run = canceledRun
	m.HasRetry = true
	m.do(Persist{})
	return nil
}
