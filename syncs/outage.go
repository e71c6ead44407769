package syncs

import (
	"cmp"
	"fmt"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file lets a long-retry sync survive an unreachable source or destination. A run first makes its usual quick
// retries. If it has planned nothing by then, it stops and restarts later. Otherwise it finishes as it would without
// --retry-for, and a new run replaces it. Continuing with the old plan would be wrong: an unmounted disk may have been
// listed as empty, and files may have been written to its mount point.

// Outage is the period without progress since a long-retry sync first exhausted its quick retries.
type Outage struct {
	// Since is zero if there is no outage.
	Since time.Time `record:"outage_since"`
	// Err is the cause. It is nil during an attempt that a user requested and is waiting for.
	Err *errcode.Error `record:"outage_error"`
	// InFlight is the value of [Run.InFlight] when progress was last made. A large file reports these bytes again in
	// each attempt.
	InFlight int64 `record:"outage_in_flight"`
}

// retryPolicy returns the retry policy for the active run after its quick retries are exhausted.
func (m *machine) retryPolicy() errcode.RetryPolicy {
	rule := m.Spec.Template.RetryPolicy()
	rule.Retries = 0
	rule.Underway = m.Submission.Delayed || m.Last().changedFiles()
	if m.Last().DryRun || m.Work.Removing {
		rule.For = 0
	}
	return rule
}

// outlasts reports whether the active run would keep retrying after err, given enough time. err may be nil.
func (m *machine) outlasts(err *errcode.Error) bool {
	return err != nil && m.retryPolicy().Outlasts(err)
}

// awaitReturn schedules a retry after err, which may be nil, and reports whether it did.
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

// isUntouched reports whether a run has no results yet that an unreachable location could have distorted.
func (r *Run) isUntouched() bool { return !r.Planned && len(r.Table) == 0 && r.FolderErrorCount == 0 }

// onFailuresFound records whether an incomplete run's files or folders failed because a location is unreachable.
func (m *machine) onFailuresFound(failures []plan.Failure) {
	for _, f := range failures {
		// A web page in place of one subfolder's index is usually an index.html rather than a captive portal.
		isIndexPage := f.Err.Code == errcode.ListFailed && f.Path != ""
		if !isIndexPage && m.outlasts(f.Err) && !m.isBrokenFile(f.Err) {
			m.activity.cause = cmp.Or(m.activity.cause, f.Err)
		}
	}
	m.confirmAndEnd()
}

// isBrokenFile reports whether an error response recurred in a repeated run even though the server works for other
// files. Progress ends the outage, so a captive portal that interrupts the repeated run starts a new wait.
func (m *machine) isBrokenFile(err *errcode.Error) bool {
	recurs := m.Outage.Err != nil && m.Outage.Err.MayConcernOneFile() && err.MayConcernOneFile()
	// Files that a move already delivered do not appear in its next run.
	hasMoved := m.Spec.RemoveSource && !m.run().Partial && m.LastArrival.After(m.Submission.Time)
	return recurs && (m.run().Counts.Done[plan.Unchanged].Files > 0 || hasMoved)
}

// repeatAfterOutage queues a replacement for the finishing run, or else clears the outage.
func (m *machine) repeatAfterOutage(run *Run, cause *errcode.Error) {
	if run.Status == StatusCanceled || !m.awaitReturn(cause) {
		m.Outage = Outage{}
		m.nextAttempt = time.Time{}
		return
	}
	m.follow(run, true)
	run.RepeatedBy = m.QueuedRun
}

// noteProgress clears the outage if the run changed a file or got further in a file than before.
func (m *machine) noteProgress(run *Run) {
	if run.changedFiles() || run.InFlight > m.Outage.InFlight {
		m.Outage = Outage{InFlight: run.InFlight}
	}
}

// keepRetryFor copies an unfinished run's retry period to a request that has none. Otherwise, repeating a command
// without --detach would make the background sync fail. The request also inherits the run's disks, which may currently
// be unmounted.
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

// GivesUpAt returns the time at which a run that is retrying during an outage will fail, or zero for any other run.
func (s *State) GivesUpAt(run *Run) time.Time {
	if s.Outage.Err == nil || run.Status != StatusRunning {
		return time.Time{}
	}
	return s.outageDeadline()
}

// outageReason returns the Reason for a run that is waiting for an outage to end.
func (s *State) outageReason() string {
	return fmt.Sprintf("retrying until %s: %s", s.outageDeadline().Format(time.RFC3339), s.Outage.Err.Text())
}
