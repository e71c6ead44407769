package syncs

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// runSubmission returns the submission that limits what the active run may overwrite or delete after a delay. Scheduled
// runs have no such limit, because each counts as a new request. Neither do approved runs, because an approval covers
// exactly the deletions in the report.
func (m *machine) runSubmission() plan.Submission {
	scheduled := !m.OnDemand && (m.Spec.Every != 0 || m.Spec.Cron != "")
	if scheduled || m.Work.Approved || m.Last().DryRun {
		return plan.Submission{}
	}
	return m.Submission
}

// setSubmission replaces the sync's submission. The change also applies to any operations that the active run has not
// started yet.
func (m *machine) setSubmission(order plan.Submission) {
	m.Submission = order
	if a := m.activity; a != nil && a.kind == runActivity {
		spec := *a.spec
		spec.Submission = m.runSubmission()
		a.spec = &spec
	}
}

// renewSubmission records a new submission when a user requests a run. It is called before the run starts.
func (m *machine) renewSubmission() {
	order := plan.Submission{FirstRun: m.newest() + 1}
	order.Time = m.Now.UTC()
	m.setSubmission(order)
}

// limitRun records that the active run has been delayed, if spec was just marked that way. The run then may not
// overwrite or delete files that were written after it was requested.
func (m *machine) limitRun(spec *plan.Spec) {
	if m.activity.kind == runActivity && spec != m.activity.spec {
		m.setSubmission(spec.Submission)
	}
}

// noteStop is called when the sync stops and will continue later. It marks the sync as delayed and resumed, which
// protects files written in the meantime; see [plan.Submission].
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

// noteInterruption marks an unfinished sync as delayed if it has been waiting for a user. It is called before a request
// that may resume the sync without rerunning the original command.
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

// updateSubmission is called when a run finishes. It updates [plan.Submission.FirstRun], which determines the copies
// that count as delivered since the user's request. cause is the error that ended the run, or nil.
func (m *machine) updateSubmission(run *Run, cause *errcode.Error) {
	switch o := &m.Submission; {
	case run.Number < o.FirstRun || o.Time.IsZero():
	case cause != nil && cause.Code == errcode.DestUnmounted:
		// Copies written just before the disk was unmounted may be lost. Stop counting them as delivered, or the next
		// run would conclude that another program removed them.
		o.FirstRun = run.Number + 1
	case run.Planned && !run.Partial && !run.DryRun:
		o.FirstRun = 1 // an unchanged file's entry keeps an old run number
	}
}
