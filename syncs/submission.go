package syncs

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// runSubmission returns the order that limits the active run. Each run of a schedule is a new order, and an approval
// covers exactly the deletions of its report.
func (m *machine) runSubmission() plan.Submission {
	scheduled := !m.OnDemand && (m.Spec.Every != 0 || m.Spec.Cron != "")
	if scheduled || m.Work.Approved || m.Last().DryRun {
		return plan.Submission{}
	}
	return m.Submission
}

// setSubmission changes the order, also for the work that the active run has yet to begin.
func (m *machine) setSubmission(order plan.Submission) {
	m.Submission = order
	if a := m.activity; a != nil && a.kind == runActivity {
		spec := *a.spec
		spec.Submission = m.runSubmission()
		a.spec = &spec
	}
}

// renewSubmission is called when a user has requested a run, before that run starts.
func (m *machine) renewSubmission() {
	order := plan.Submission{FirstRun: m.newest() + 1}
	order.Time = m.Now.UTC()
	m.setSubmission(order)
}

// limitRun records the wait that the settings of the active run may have gained.
func (m *machine) limitRun(spec *plan.Spec) {
	if m.activity.kind == runActivity && spec != m.activity.spec {
		m.setSubmission(spec.Submission)
	}
}

// noteStop records that the work continues later, under the same order.
func (m *machine) noteStop() {
	order := m.Submission
	order.Delayed = true
	order.Resumed = true
	if order.Time.IsZero() {
		order.Time = m.unrecordedSubmitTime()
		order.FirstRun = max(m.newest(), 1)
	}
	m.setSubmission(order)
}

// unrecordedSubmitTime estimates the time of an order that an earlier version has not recorded.
func (m *machine) unrecordedSubmitTime() time.Time {
	at := earliest(m.Updated, m.Outage.Since)
	for _, run := range m.History() {
		if run.Status.Ended() && run.RepeatedBy == 0 && run.Number != m.Last().Earlier.Number {
			break
		}
		at = earliest(at, run.Started)
	}
	return at
}

// noteInterruption is called before a request that may resume work without repeating its command.
func (m *machine) noteInterruption() {
	if m.waits() && (m.Active() != nil || m.Queued) {
		m.noteStop()
	}
}

// hasWholeRunLeft reports whether an unfinished run covers all paths.
func (s *State) hasWholeRunLeft() bool {
	active := s.Active()
	return (s.Queued && !s.QueuedScope.Partial) || (active != nil && !active.Partial)
}

// updateSubmission records what a run has seen to be in sync. The cause of its end may be nil.
func (m *machine) updateSubmission(run *Run, cause *errcode.Error) {
	switch o := &m.Submission; {
	case run.Number < o.FirstRun || o.Time.IsZero():
	case cause != nil && cause.Code == errcode.DestUnmounted:
		// Copies that were written just before the disk left may be lost. Nobody has taken those away.
		o.FirstRun = run.Number + 1
	case run.Planned && !run.Partial && !run.DryRun:
		o.FirstRun = 1 // the entry of an unchanged file keeps the number of an old run
	}
}
