package completion

import (
	"slices"

	"godwit/transfer"
	"godwit/transfer/errcode"
)

// decide fires or fails the group as soon as its policy determines the outcome.
func (m *machine) decide() {
	if !m.undecided() {
		return
	}
	total := len(m.Members)
	switch {
	case m.Spec.Policy == Quorum && m.Completed >= m.Spec.Quorum:
		m.conclude(nil)
	case m.ended() != total:
		// Wait even if the quorum is unreachable, so that no completed member is reported as unsuccessful.
	case m.Spec.Policy == Quorum:
		m.conclude(errcode.Errorf(errcode.Unsatisfied,
			"%d of %d members completed, but %d are required", m.Completed, total, m.Spec.Quorum))
	case m.Spec.Policy == AllSucceeded && m.Completed != total:
		m.conclude(errcode.Errorf(errcode.Unsatisfied,
			"%d of %d members completed, but all are required", m.Completed, total))
	default:
		m.conclude(nil)
	}
}

// conclude decides the group's outcome. The task is created before the outcome is saved, so the saved state never shows
// a group that fired but has no task. If two nodes decide at the same time, only one creates the task.
func (m *machine) conclude(err *errcode.Error) {
	if m.mustCheck {
		m.checkRollbacks()
		return
	}
	if m.lostWrites {
		err = errcode.Errorf(errcode.Members, "members may be missing: state store was rolled back while the group was open")
	}
	m.Unsuccessful = nil
	for id, phase := range m.Members {
		if phase != transfer.PhaseCompleted {
			m.Unsuccessful = append(m.Unsuccessful, id)
		}
	}
	slices.Sort(m.Unsuccessful)
	m.memory.decision = &decision{err: err}
	m.memory.uncreated = m.notifications()
	if err != nil && m.Spec.WebhookOnFailure {
		m.memory.uncreated = append(m.memory.uncreated, m.reportFailure(err))
	}
	if err == nil && m.Spec.Task != nil {
		create := CreateTask{ID: TaskID(m.Spec.ID, m.Run), Spec: *m.Spec.Task}
		m.memory.uncreated = slices.Insert(m.memory.uncreated, 0, Effect(create))
	}
	m.requestOutstanding()
	m.recordDecision()
}

func (m *machine) checkRollbacks() {
	if !m.memory.checkingRollbacks {
		m.memory.checkingRollbacks = true
		m.do(CheckRollbacks{})
	}
}

// onRollbacksChecked makes the decision that was waiting for the check. A lost write may have added a member, so the
// group fails under every policy.
func (m *machine) onRollbacksChecked(lostWrites bool) {
	m.memory.checkingRollbacks = false
	m.mustCheck = false
	m.lostWrites = lostWrites
	m.decide()
}

// markCreated removes a task from the list of tasks to create, once the task exists.
func (m *machine) markCreated(is func(Effect) bool) {
	if m.memory.decision != nil {
		m.memory.uncreated = slices.DeleteFunc(slices.Clone(m.memory.uncreated), is)
		m.recordDecision()
	}
}

// recordDecision saves the group's outcome, once all the tasks that report it have been created.
func (m *machine) recordDecision() {
	if len(m.memory.uncreated) > 0 {
		return
	}
	m.Phase = m.outcome()
	m.Err = m.memory.decision.err
	if m.Phase == PhaseTriggered {
		m.TaskID = TaskID(m.Spec.ID, m.Run)
	}
	if m.Phase.Ended() {
		m.Finished = m.now
	}
	ended := m.memory.taskEnded
	m.memory.decision = nil
	m.memory.uncreated = nil
	m.memory.taskEnded = false
	m.memory.lastCheck = m.now
	m.do(Persist{})
	if ended && m.Phase == PhaseTriggered {
		m.requestOutstanding()
	}
}

// outcome returns the phase that follows from the decision.
func (m *machine) outcome() Phase {
	switch {
	case m.memory.decision.err != nil:
		return PhaseFailed
	case m.Spec.Task != nil:
		return PhaseTriggered
	}
	return PhaseDone
}

// onTaskEnded finishes the group when its task finishes. A failed group becomes DONE if its task is redelivered and
// succeeds.
func (m *machine) onTaskEnded(ev TaskEnded) {
	switch {
	case m.Phase == PhaseEnabled:
		// The task can finish before the group's outcome has been saved, so remember it for later.
		m.memory.taskEnded = true
		return
	case m.Phase == PhaseTriggered && !ev.Succeeded:
		m.Phase = PhaseFailed
		m.Err = ev.Err
	case m.Phase == PhaseTriggered, m.Phase == PhaseFailed && m.TaskID != "" && ev.Succeeded:
		m.Phase = PhaseDone
		m.Err = nil
	default:
		return
	}
	m.Finished = m.now
	m.do(Persist{})
}
