package completion

import "godwit/transfer/errcode"

// canceledRun is the value of State.Run in a canceled group. A task runs only if its ID matches the group's Run, so a
// task that the group's previous node creates after the cancellation does nothing.
const canceledRun = "canceled"

// WasCanceled reports whether a user canceled the group before its outcome was decided.
func (s *State) WasCanceled() bool {
	return s.missedPolicy() && s.Err.HasCode(errcode.TaskCanceled)
}

// onCancel marks the group as failed without evaluating its policy. It sets HasRetry and leaves Unsuccessful empty, so
// that the group neither needs attention nor can be retried.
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
