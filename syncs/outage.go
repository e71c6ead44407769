package syncs

import (
	"cmp"
	"fmt"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file lets the work of a long-retry sync outlast a place that is away. A run makes its usual quick attempts. If it
// has planned nothing by then, it stops and begins again later. Otherwise it ends as it would without patience, and
// another run takes its place. Continuing with the old plan would be wrong: a disk that was unmounted has been listed
// as empty, and its mount point has received files.

// Outage is the time since a long-retry sync first gave up, if it has made no progress since.
type Outage struct {
	// Since is zero if there is no outage.
	Since time.Time `record:"outage_since"`
	// Err is the cause. It is nil during an attempt that a user has requested, whose result that user awaits.
	Err *errcode.Error `record:"outage_error"`
	// InFlight is [Run.InFlight] at the last progress. A large file reports these bytes again in each attempt.
	InFlight int64 `record:"outage_in_flight"`
}

// retryPolicy returns the retry rule for the active run, whose quick attempts are over.
func (m *machine) retryPolicy() errcode.RetryPolicy {
	rule := m.Spec.Template.RetryPolicy()
	rule.Retries = 0
	rule.Underway = m.Submission.Delayed || m.Last().changedFiles()
	if m.Last().DryRun || m.Work.Removing {
		rule.For = 0
	}
	return rule
}

// outlasts reports whether the active run waits for the end of an error, which may be nil, if it has time left.
func (m *machine) outlasts(err *errcode.Error) bool {
	return err != nil && m.retryPolicy().Outlasts(err)
}

// awaitReturn schedules another attempt after an error, which may be nil, and reports whether it has.
func (m *machine) awaitReturn(err *errcode.Error) bool {
	if err == nil {
		return false
	}
	since := earliest(m.Outage.Since, m.Now.UTC())
	streak := errcode.Streak{Failures: request.DefaultRetries, Since: since, Err: err}
	step, delay := m.retryPolicy().Next(streak, m.Now, m.Random)
	if step == errcode.GiveUp {
		return false
	}
	m.noteStop()
	m.Outage.Since = since
	m.Outage.Err = err
	m.nextAttempt = m.Now.Add(delay)
	return true
}

// isUntouched reports whether a run has no findings that the absence of a place may have falsified.
func (r *Run) isUntouched() bool { return !r.Planned && len(r.Table) == 0 && r.FolderErrorCount == 0 }

// onFailuresFound notes whether the files and folders of an incomplete run have failed because a place is away.
func (m *machine) onFailuresFound(failures []plan.Failure) {
	for _, f := range failures {
		// A page in place of one subfolder's index is usually an index.html, and not a portal's.
		isIndexPage := f.Err.Code == errcode.ListFailed && f.Path != ""
		if !isIndexPage && m.outlasts(f.Err) && !m.isBrokenFile(f.Err) {
			m.activity.cause = cmp.Or(m.activity.cause, f.Err)
		}
	}
	m.confirmAndEnd()
}

// isBrokenFile reports whether a response has recurred in a repeated run, although its server works for other files.
// Progress ends the outage, so a portal that interrupts the repeated run is waited for again.
func (m *machine) isBrokenFile(err *errcode.Error) bool {
	recurs := m.Outage.Err != nil && m.Outage.Err.MayConcernOneFile() && err.MayConcernOneFile()
	// The files that a move has delivered are no longer among those of its next run.
	hasMoved := m.Spec.RemoveSource && !m.run().Partial && m.LastArrival.After(m.Submission.Time)
	return recurs && (m.run().Counts.Done[plan.Unchanged].Files > 0 || hasMoved)
}

// repeatAfterOutage queues the run that takes the place of the one that is ending, or else ends the outage.
func (m *machine) repeatAfterOutage(run *Run, cause *errcode.Error) {
	if run.Status == StatusCanceled || !m.awaitReturn(cause) {
		m.Outage = Outage{}
		m.nextAttempt = time.Time{}
		return
	}
	m.follow(run, true)
	run.RepeatedBy = m.QueuedRun
}

// noteProgress ends the outage if the run has changed a file, or has copied more of one than ever before.
func (m *machine) noteProgress(run *Run) {
	if run.changedFiles() || run.InFlight > m.Outage.InFlight {
		m.Outage = Outage{InFlight: run.InFlight}
	}
}

// keepRetryFor gives the patience of an unfinished run to a request that has none. A command that is repeated without
// --detach would otherwise make the background work fail. The request also gets the run's disks, which may be missing now.
func (m *machine) keepRetryFor(ev *Create) (err *errcode.Error) {
	unfinished := m.Active() != nil || m.Queued
	if unfinished && len(ev.BasedOn) == 0 && m.Spec.Template.RetryFor > 0 {
		repeated := &ev.Spec.Template
		repeated.RetryFor = cmp.Or(repeated.RetryFor, m.Spec.Template.RetryFor)
		repeated.DestinationMount = cmp.Or(m.Spec.Template.DestinationMount, repeated.DestinationMount)
		if repeated.Source.Place == m.Spec.Template.Source.Place {
			repeated.SourceMount = cmp.Or(m.Spec.Template.SourceMount, repeated.SourceMount)
		}
		ev.Sealed, err = m.Seal(ev.Spec)
	}
	return err
}

func (s *State) outageDeadline() time.Time { return s.Outage.Since.Add(s.Spec.Template.RetryFor) }

// GivesUpAt returns when a run fails that would have ended without patience, and otherwise zero.
func (s *State) GivesUpAt(run *Run) time.Time {
	if s.Outage.Err == nil || run.Status != StatusRunning {
		return time.Time{}
	}
	return s.outageDeadline()
}

// outageReason returns the reason of a run that waits for the end of an outage.
func (s *State) outageReason() string {
	return fmt.Sprintf("retrying until %s: %s", s.outageDeadline().Format(time.RFC3339), s.Outage.Err.Text())
}
