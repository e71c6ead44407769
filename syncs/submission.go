package syncs

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// runSubmission returns the submission that restricts the active run. Scheduled runs are unrestricted because each
// counts as a new submission, and so are approved runs, because an approval covers exactly the deletions in the report.
func (m *machine) runSubmission() plan.Submission {
	scheduled := !m.OnDemand && (m.Spec.Every != 0 || m.Spec.Cron != "")
	if scheduled || m.Work.Approved || m.Last().DryRun {
		return plan.Submission{}
	}
	return m.Submission
}

// setSubmission replaces the submission, including for the operations that the active run has not started yet.
func (m *machine) setSubmission(order plan.Submission) {
	m.Submission = order
	if a := m.activity; a != nil && a.kind == runActivity {
		spec := *a.spec
		spec.Submission = m.runSubmission()
		a.spec = &spec
	}
}

// renewSubmission starts a new submission. It is called when a user requests a run, before the run starts.
func (m *machine) renewSubmission() {
	order := plan.Submission{FirstRun: m.newest() + 1}
	order.Time = m.Now.UTC()
	m.setSubmission(order)
}

// limitRun stores spec's submission if spec was newly marked as delayed during the active run.
func (m *machine) limitRun(spec *plan.Spec) {
	if m.activity.kind == runActivity && spec != m.activity.spec {
		m.setSubmission(spec.Submission)
	}
}

// noteStop marks the submission as delayed and resumed, because the sync will continue later.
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

// unrecordedSubmitTime estimates the submission time for a record from an earlier version, which did not store it.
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

// noteInterruption is called before a request that may resume a sync without repeating its command.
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

// updateSubmission records which files a finished run found to be in sync. cause is the error that ended the run, or
// nil.
func (m *machine) updateSubmission(run *Run, cause *errcode.Error) {
	switch o := &m.Submission; {
	case run.Number < o.FirstRun || o.Time.IsZero():
	case cause != nil && cause.Code == errcode.DestUnmounted:
		// Copies written just before the disk was unmounted may be lost. Do not treat them as removed by another
		// program.
		o.FirstRun = run.Number + 1
	case run.Planned && !run.Partial && !run.DryRun:
		o.FirstRun = 1 // an unchanged file's entry keeps an old run number
	}
}
