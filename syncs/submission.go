package syncs

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
)

// runSubmission returns the submission that limits what the active run may overwrite or delete after a delay. Scheduled
// runs have no such limit, because each counts as a new request. Neither do approved runs, because an approval covers
// exactly the deletions in the report.
func (m *machine) runSubmission() plan.Submission {
	scheduled := !m.OnDemand && m.Spec.HasSchedule()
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

// noteStop is called when the sync stops and will continue later.
func (m *machine) noteStop() { m.setSubmission(m.SubmissionAfterStop()) }

// SubmissionAfterStop returns the sync's submission, marked as delayed and resumed. That protects the files that are
// written while the sync is stopped; see [plan.Submission].
func (s *State) SubmissionAfterStop() plan.Submission {
	order := s.Submission
	order.Delayed = true
	order.Resumed = true
	if order.Time.IsZero() {
		order.Time = s.unfinishedSince()
		order.FirstRun = max(s.newest(), 1)
	}
	return order
}

// unfinishedSince returns when the unfinished runs began. It is the submission time of a sync that no user has asked to
// run, such as a scheduled one.
func (s *State) unfinishedSince() time.Time {
	at := clock.Earliest(s.Updated, s.Outage.Since)
	for _, run := range s.History() {
		if run.Status.Ended() && run.RepeatedBy == 0 && run.Number != s.Last().Earlier.Number {
			break
		}
		at = clock.Earliest(at, run.Started)
	}
	return at
}

// noteInterruption marks an unfinished sync as delayed if it has been waiting for a user. It is called before a request
// that may resume the sync without rerunning the original command.
func (m *machine) noteInterruption() {
	if m.waits() && m.hasUnfinishedRun() {
		m.noteStop()
	}
}

// hasWholeRunLeft reports whether an unfinished run covers all paths.
func (s *State) hasWholeRunLeft() bool {
	active := s.Active()
	wholeQueued := s.Queued && !s.QueuedScope.Partial
	wholeActive := active != nil && !active.Partial
	return wholeQueued || wholeActive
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
	case run.Planned && run.isFull():
		o.FirstRun = 1 // an unchanged file's entry keeps an old run number
	}
}
