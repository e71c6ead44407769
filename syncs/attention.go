package syncs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// This file decides when a sync needs the user's attention, and what an acknowledgment dismisses.

// Concerns holds unacknowledged problems from runs. Each field may be nil.
type Concerns struct {
	// Failure is the reason a run did not complete. Warning describes any other way in which the run may have missed
	// files.
	Failure *errcode.Error `record:"inherited_failure"`
	Warning *errcode.Error `record:"inherited_doubt"`
}

// Acknowledged records what users have acknowledged for a sync, in addition to [Run.Acknowledged].
type Acknowledged struct {
	// At is the time a user last acknowledged the whole sync.
	At time.Time `record:"acknowledged"`
	// Warnings lists the codes of the warnings that were acknowledged. They are not flagged again for as long as they keep
	// recurring.
	Warnings []string `record:"acknowledged_doubts"`
}

// Attention returns the reason a sync needs attention, or nil. run is the run displayed with the sync, or nil before
// the first run. The schedule is evaluated in now's time zone.
func (s *State) Attention(run *Run, now time.Time) *errcode.Error {
	stopped := run != nil && run.Status == StatusPaused
	wouldRun := stopped || s.Spec.HasSchedule()
	switch {
	case stopped && run.Err != nil:
		return run.Err
	case s.Paused && wouldRun:
		return errcode.Errorf(errcode.WorkPaused, "the sync is paused")
	case stopped:
		return errcode.Errorf(errcode.WorkInterrupted, "the command was interrupted")
	case s.Outage.Err != nil:
		return errcode.Errorf(s.Outage.Err.Code, "%s", s.outageReason())
	case run == nil && s.NextRun.IsZero():
		return errcode.Errorf(errcode.WorkNotStarted, "sync has never run and has no schedule")
	}
	own := s.concernsOf(run)
	earlier := s.concernsBefore(run)
	return cmp.Or(own.Failure, earlier.Failure, s.delay(now), own.Warning, earlier.Warning)
}

// delay returns an error if the sync missed its --expect-every deadline or became overdue since it was last
// acknowledged.
func (s *State) delay(now time.Time) *errcode.Error {
	seen := s.Acknowledged.At.In(now.Location())
	switch {
	case s.Silent(now) && !s.Silent(seen):
		return errcode.Errorf(errcode.SyncSilent, "%s", s.SilenceReason())
	case s.Overdue(now) && !s.Overdue(seen):
		return errcode.Errorf(errcode.SyncOverdue, "sync is overdue: the last two scheduled runs did not succeed")
	}
	return nil
}

// replacesEarlierResults reports whether the run reexamines all files, and therefore supersedes the results of earlier
// runs.
func (r *Run) replacesEarlierResults() bool {
	return r.isFull() && r.Status != StatusCanceled
}

// isFull reports whether r is a real run over all files.
func (r *Run) isFull() bool { return !r.Partial && !r.DryRun }

// isIdle reports whether a move or feed run delivered nothing. Such a run does not resolve warnings about files that
// arrived earlier.
func (s *State) isIdle(run *Run) bool { return s.Spec.DeliversOnce() && run.Counts.Arrived == 0 }

// concernsBefore returns the problems from earlier runs that still apply after the given run, which may be nil.
func (s *State) concernsBefore(run *Run) (c Concerns) {
	if run == nil {
		return c
	}
	outlasts := !run.replacesEarlierResults()
	if outlasts {
		c.Failure = s.Inherited.Failure
	}
	// Keep the warning after a run of a move or feed that delivered nothing, or the next poll of the source would clear
	// it within seconds. Also keep it when a run is repeated because of a stale listing, since some warnings, such as
	// an empty destination, arise only in the first run.
	keepsWarning := outlasts || s.isIdle(run) || run.isRelisting()
	if warning := s.Inherited.Warning; keepsWarning && warning != nil && !slices.Contains(s.Acknowledged.Warnings, string(warning.Code)) {
		c.Warning = warning
	}
	return c
}

// concernsOf returns the unacknowledged problems of a single run. run may be nil.
func (s *State) concernsOf(run *Run) (c Concerns) {
	if run == nil || !run.Acknowledged.IsZero() {
		return c
	}
	switch {
	case run.RepeatedBy != 0:
	case run.Status == StatusFailed:
		c.Failure = run.Err
	case run.Status == StatusHeld:
		c.Failure = errcode.Errorf(errcode.NeedsApproval, "deletions require approval: %s", run.Reason)
	case run.Status == StatusCanceled && run.Retry && !run.DryRun: // the retry replaced a failed result
		c.Failure = errcode.Errorf(errcode.SyncIncomplete, "retry of the failed files was canceled")
	case run.Status == StatusIncomplete && run.Reason == NoListedPath:
		c.Failure = errcode.Errorf(errcode.SourceMissing, "%s", run.Reason)
	case run.Status == StatusIncomplete:
		c.Failure = errcode.Errorf(errcode.SyncIncomplete, "%s", cmp.Or(run.explanation(plan.Failure{}), "the run is incomplete"))
	}
	for _, warning := range s.attentionWarnings(run) {
		if !slices.Contains(s.Acknowledged.Warnings, string(warning.Code)) {
			c.Warning = warning
			break
		}
	}
	return c
}

// attentionWarnings returns the warnings of run that need the user's attention, because they suggest that the
// destination is missing files that were not reported as failed. For an incomplete run, they are flagged only once its
// failed files have been retried.
func (s *State) attentionWarnings(run *Run) (warnings []*errcode.Error) {
	completed := run.Status == StatusSucceeded || run.Status == StatusIncomplete
	if !completed || run.DryRun {
		return nil
	}
	for _, w := range warningsOf(&s.Spec, run) {
		if w.code != "" {
			warnings = append(warnings, errcode.Errorf(w.code, "%s", w.text))
		}
	}
	return warnings
}

// inheritConcerns carries over the last run's unresolved problems, in case the next run does not supersede them.
func (s *State) inheritConcerns(last, next *Run) {
	s.Inherited = s.concernsBefore(last)
	own := s.concernsOf(last)
	onlyFilesFailed := last.Counts.Deletable.Files == 0 && !last.leavesUnstable() && s.shortfall(&s.Spec, last) == ""
	if next.Retry && !next.DryRun && onlyFilesFailed {
		own.Failure = nil
	}
	s.Inherited.Failure = cmp.Or(ofEarlierRun(own.Failure, last), s.Inherited.Failure)
	s.Inherited.Warning = cmp.Or(ofEarlierRun(own.Warning, last), s.Inherited.Warning)
}

// ofEarlierRun rewords a problem so that it can be shown alongside later runs. It accepts nil.
func ofEarlierRun(concern *errcode.Error, run *Run) *errcode.Error {
	if concern == nil {
		return nil
	}
	earlier := *concern
	earlier.Message = fmt.Sprintf("in earlier run %d: %s", run.Number, concern.Message)
	if concern.Code == errcode.NeedsApproval { // only the last run can be approved
		earlier.Code = errcode.SyncIncomplete
	}
	return &earlier
}

// forgetResolvedWarnings drops the acknowledgment of warnings that run did not raise, so that they need attention again
// if they return.
func (s *State) forgetResolvedWarnings(run *Run) {
	if run.Status != StatusSucceeded || !run.replacesEarlierResults() || s.isIdle(run) {
		return
	}
	var recurring []string
	for _, warning := range s.attentionWarnings(run) {
		if slices.Contains(s.Acknowledged.Warnings, string(warning.Code)) {
			recurring = append(recurring, string(warning.Code))
		}
	}
	s.Acknowledged.Warnings = recurring
}

// acknowledge handles an [Acknowledge].
func (m *machine) acknowledge(ev Acknowledge) {
	var seen []*errcode.Error
	// The last run can be acknowledged only after its notifications have been created, because until then users cannot
	// see its result.
	last := m.Last()
	announced := last != nil && last.Status.Ended() && !m.Work.Announce
	if announced && (ev.Run == 0 || ev.Run == last.Number) {
		seen = m.attentionWarnings(last)
		last.Acknowledged = m.Now.UTC()
		// A user who acknowledges a failure decides about extra files only if the run asked about them, or with
		// --ignore-errors, where runs may always have failures. A command that printed a failure acknowledges that
		// run by its number, which decides nothing.
		question := unclaimedReason(&m.Spec, last)
		answersFailure := ev.Run == 0 && (m.Spec.IgnoreErrors || strings.Contains(last.Reason, question))
		asked := last.Status == StatusHeld || answersFailure
		if asked && last.Cursor.Findings.Unclaimed > 0 {
			m.Extras = plan.ExtrasKept
		}
	}
	if ev.Run == 0 {
		seen = append(seen, m.Inherited.Warning)
		m.Inherited = Concerns{}
		m.Acknowledged.At = m.Now.UTC()
	}
	for _, warning := range seen {
		if warning != nil && !slices.Contains(m.Acknowledged.Warnings, string(warning.Code)) {
			m.Acknowledged.Warnings = append(slices.Clip(m.Acknowledged.Warnings), string(warning.Code))
		}
	}
}
