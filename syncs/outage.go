package syncs

import (
	"cmp"
	"fmt"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file lets a sync with --retry-for survive an unreachable source or destination. A run first makes its usual
// quick retries. If it has planned nothing by then, it stops and restarts later. Otherwise it finishes as it would
// without --retry-for, and a new run replaces it. Continuing with the old plan would be wrong: an unmounted disk may
// have been listed as empty, and files may have been written to its mount point.

// Outage describes a period during which a sync with --retry-for makes no progress. It begins when the sync first
// exhausts its quick retries.
type Outage struct {
	// Since is zero if there is no outage.
	Since time.Time `record:"outage_since"`
	// Err is the error that caused the outage. It is nil while a user is waiting for an attempt that they requested.
	Err *errcode.Error `record:"outage_error"`
	// InFlight is the value of [Run.InFlight] when progress was last made. It is needed because every attempt at a
	// large file reports the same bytes again.
	InFlight int64 `record:"outage_in_flight"`
	// Wasted is the number of bytes that failed runs transferred, and Wasteful is the result of [errcode.IsWasteful] for
	// the last of them. SlowedUntil is the time of the next attempt after [errcode.SlowDown], and otherwise zero.
	// Slowdowns counts those steps.
	Wasted      int64     `record:"outage_wasted"`
	Wasteful    bool      `record:"outage_wasteful"`
	SlowedUntil time.Time `record:"outage_slowed_until"`
	Slowdowns   int       `record:"outage_slowdowns"`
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

// outlasts reports whether err is the kind of outage that the active run keeps retrying under --retry-for. err may be
// nil.
func (m *machine) outlasts(err *errcode.Error) bool {
	return err != nil && m.retryPolicy().Outlasts(err)
}

// awaitReturn schedules a retry for when the source or destination may be reachable again, and reports whether it did.
// err may be nil.
func (m *machine) awaitReturn(err *errcode.Error) bool {
	if err == nil {
		return false
	}
	if m.skipsFailedFiles() && m.outlasts(err) {
		m.nextAttempt = m.Outage.SlowedUntil
		m.transferred = 0
		return true
	}
	since := clock.Earliest(m.Outage.Since, m.Now.UTC())
	streak := errcode.Streak{
		Failures:  request.DefaultRetries,
		Since:     since,
		Err:       err,
		Wasteful:  m.countWaste(),
		Slowdowns: m.Outage.Slowdowns,
	}
	step, delay := m.retryPolicy().Next(streak, m.Now, m.Random)
	if step == errcode.GiveUp {
		return false
	}
	m.noteStop()
	m.Outage.Since = since
	m.Outage.Err = err
	m.nextAttempt = m.Now.Add(delay)
	m.Outage.SlowedUntil = time.Time{}
	if step == errcode.SlowDown {
		m.Outage.SlowedUntil = m.nextAttempt.UTC()
		m.Outage.Slowdowns++
	}
	return true
}

// countWaste adds the bytes of a failed run to the outage, and reports whether two consecutive runs were wasteful. One
// is not enough: if a server goes down during a run, its files are read again for every quick retry.
func (m *machine) countWaste() bool {
	counts := &m.Last().Counts
	// A listing may have no sizes, so also estimate one: a run tries its failed files twice, with retries each time.
	attempts := 2 * int64(m.activity.spec.Template.Retries+1)
	size := max(counts.Pending.Bytes+counts.Done[plan.Failed].Bytes, m.transferred/attempts)
	before := m.Outage.Wasteful
	m.Outage.Wasted += m.transferred
	m.Outage.Wasteful = errcode.IsWasteful(m.Outage.Wasted, m.transferred, size)
	m.transferred = 0
	return before && m.Outage.Wasteful
}

// skipsFailedFiles reports whether the schedule started the active run during a long delay. Such a run copies only the
// other files, so it is no attempt to end the outage.
func (m *machine) skipsFailedFiles() bool {
	return m.activity.spec.KeepsFailures && m.Outage.Err != nil
}

// keepsWaiting reports whether the failed files must wait out the rest of a long delay. Otherwise every restart and
// every scheduled run would repeat the data. A delay that is too long shows that the clock was set back.
func (m *machine) keepsWaiting() bool {
	rest := m.Outage.SlowedUntil.Sub(m.Now)
	return m.Outage.Err != nil && 0 < rest && rest <= errcode.WastePause
}

// isUntouched reports whether a run has produced no results yet, so that none can have been affected by an unreachable
// source or destination.
func (r *Run) isUntouched() bool { return !r.Planned && len(r.Table) == 0 && r.FolderErrorCount == 0 }

// onFailuresFound records whether an incomplete run's files or folders failed because a location is unreachable.
func (m *machine) onFailuresFound(failures []plan.Failure) {
	for _, f := range failures {
		// If a single subfolder returns a web page instead of a directory index, the cause is usually an index.html
		// file rather than a captive portal.
		isIndexPage := f.Err.Code == errcode.ListFailed && f.Path != ""
		if !isIndexPage && m.outlasts(f.Err) && !m.isBrokenFile(f.Err) {
			m.activity.cause = cmp.Or(m.activity.cause, f.Err)
		}
	}
	m.confirmAndEnd()
}

// isBrokenFile reports whether an error is specific to one file, because it recurred when the run was repeated even
// though the server works for other files. Any progress ends the outage, so a captive portal that interrupts the
// repeated run is treated as a new outage.
func (m *machine) isBrokenFile(err *errcode.Error) bool {
	recurs := m.Outage.Err != nil && m.Outage.Err.MayConcernOneFile() && err.MayConcernOneFile()
	// Unchanged files show that the server works for other files. A repeated move no longer sees the files that it
	// already moved, so check whether it moved any instead.
	hasMoved := m.Spec.RemoveSource && !m.run().Partial && m.LastArrival.After(m.Submission.Time)
	servesOthers := m.run().Counts.Done[plan.Unchanged].Files > 0 || hasMoved
	return recurs && servesOthers
}

// repeatAfterOutage queues a new run to replace one that is finishing because of an outage. If no retry is due, it
// clears the outage.
func (m *machine) repeatAfterOutage(run *Run, cause *errcode.Error) {
	if run.Status == StatusCanceled || !m.awaitReturn(cause) {
		m.Outage = Outage{}
		m.nextAttempt = time.Time{}
		m.transferred = 0
		return
	}
	m.follow(run, true)
	run.RepeatedBy = m.QueuedRun
}

// noteProgress clears the outage if the run has changed a file or copied more of a file than before.
func (m *machine) noteProgress(run *Run) {
	hasProgressed := run.changedFiles() || run.InFlight > m.Outage.InFlight
	if hasProgressed && !m.skipsFailedFiles() {
		m.Outage = Outage{InFlight: run.InFlight}
		m.transferred = 0
	}
}

// keepRetryFor copies an unfinished run's retry period to a request that has none. Otherwise, rerunning a command
// without --detach would make the background sync fail. The request also inherits the run's disks, which may currently
// be unmounted.
func (m *machine) keepRetryFor(ev *Create) (err *errcode.Error) {
	if m.hasUnfinishedRun() && len(ev.BasedOn) == 0 && m.Spec.Template.RetryFor > 0 {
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
	reason := fmt.Sprintf("retrying until %s: %s", s.outageDeadline().Format(time.RFC3339), s.Outage.Err.Text())
	if !s.Outage.SlowedUntil.IsZero() {
		reason += errcode.WasteNote
	}
	return reason
}
