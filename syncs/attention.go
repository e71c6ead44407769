package syncs

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// This file decides when a person should look at a sync, and what an acknowledgment dismisses.

// Concerns are the results of runs that nobody has acknowledged. Each may be nil.
type Concerns struct {
	// Failure is why a run has not completed, and Doubt is what else it may have left out.
	Failure *errcode.Error `record:"inherited_failure"`
	Warning *errcode.Error `record:"inherited_doubt"`
}

// Acknowledged is what users have seen of a sync, besides [Run.Acknowledged].
type Acknowledged struct {
	// At is when a user last acknowledged the sync as a whole.
	At time.Time `record:"acknowledged"`
	// Warnings are the kinds of doubt that need no attention while they recur.
	Warnings []string `record:"acknowledged_doubts"`
}

// warningKind returns what a later doubt must share with this one to count as the same. The message about missing
// paths has their number. Without it, acknowledging one obsolete line would hide the loss of all other listed files.
func warningKind(warning *errcode.Error) string {
	if warning.Code == errcode.ListedMissing {
		return string(warning.Code) + ": " + warning.Message
	}
	return string(warning.Code)
}

// Attention returns why a person should look at a sync, or nil. The run is the one that is shown with the sync,
// nil before the first. The schedule is in the zone of now.
func (s *State) Attention(run *Run, now time.Time) *errcode.Error {
	stopped := run != nil && run.Status == StatusPaused
	switch {
	case stopped && run.Err != nil:
		return run.Err
	case s.Paused && (stopped || s.Spec.Every != 0 || s.Spec.Cron != ""):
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

// delay returns the error for a sync that has become silent or overdue since it was last acknowledged, or nil.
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

// replacesEarlierResults reports whether the run examines and copies everything again.
func (r *Run) replacesEarlierResults() bool {
	return !r.Partial && !r.DryRun && r.Status != StatusCanceled
}

// isIdle reports whether a run of a move or a feed has delivered nothing, and so says nothing about the doubts of
// the files that have arrived before.
func (s *State) isIdle(run *Run) bool { return s.Spec.DeliversOnce() && run.Counts.Arrived == 0 }

// concernsBefore returns the concerns of earlier runs that outlast a run, which may be nil.
func (s *State) concernsBefore(run *Run) (c Concerns) {
	if run == nil {
		return c
	}
	outlasts := !run.replacesEarlierResults()
	if outlasts {
		c.Failure = s.Inherited.Failure
	}
	// Without the second condition, the next poll of an inbox would end a doubt within seconds. Without the third,
	// nobody would see a doubt that only the first of two runs can have, such as a destination that was empty.
	if warning := s.Inherited.Warning; (outlasts || s.isIdle(run) || run.isRelisting()) && warning != nil && !slices.Contains(s.Acknowledged.Warnings, warningKind(warning)) {
		c.Warning = warning
	}
	return c
}

// concernsOf returns the concerns of one run, which may be nil.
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
	case run.Status == StatusCanceled && run.Retry && !run.DryRun: // it has taken the place of a failure
		c.Failure = errcode.Errorf(errcode.SyncIncomplete, "retry of the failed files was canceled")
	case run.Status == StatusIncomplete && run.Reason == NoListedPath:
		c.Failure = errcode.Errorf(errcode.SourceMissing, "%s", run.Reason)
	case run.Status == StatusIncomplete:
		c.Failure = errcode.Errorf(errcode.SyncIncomplete, "%s", cmp.Or(run.explanation(plan.Failure{}), "the run is incomplete"))
	}
	for _, warning := range s.attentionWarnings(run) {
		if !slices.Contains(s.Acknowledged.Warnings, warningKind(warning)) {
			c.Warning = warning
			break
		}
	}
	return c
}

// attentionWarnings returns the reasons why the destination may lack something besides the files that have failed. Those of an
// incomplete run ask when its failed files have been repeated.
func (s *State) attentionWarnings(run *Run) (warnings []*errcode.Error) {
	if (run.Status != StatusSucceeded && run.Status != StatusIncomplete) || run.DryRun {
		return nil
	}
	// This doubt is first because it is not among the warnings, and a command prints only the first doubt besides
	// them. A move within one place has a warning for its links.
	if n := run.Counts.SkippedLinks; n > 0 && s.Spec.Links == "" && !keepsLinks(&s.Spec, run) {
		warnings = append(warnings, errcode.Errorf(errcode.LinksSkipped, "skipped %s; %s", links(n), adviceOnLinks(&s.Spec)))
	}
	for _, w := range warningsOf(&s.Spec, run) {
		if w.code != "" {
			warnings = append(warnings, errcode.Errorf(w.code, "%s", w.text))
		}
	}
	if n := s.missingPaths(&s.Spec, run); n > 0 {
		warnings = append(warnings, errcode.Errorf(errcode.ListedMissing, "%s", SomeListedMissing(n)))
	}
	return warnings
}

// inheritConcerns keeps what needs attention after the last run, for the case that the next does not replace it.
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

// ofEarlierRun returns a concern, which may be nil, as it is shown with later runs.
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

// forgetResolvedWarnings lets a doubt need attention again if it returns after a run without it.
func (s *State) forgetResolvedWarnings(run *Run) {
	if run.Status != StatusSucceeded || !run.replacesEarlierResults() || s.isIdle(run) {
		return
	}
	var recurring []string
	for _, warning := range s.attentionWarnings(run) {
		if slices.Contains(s.Acknowledged.Warnings, warningKind(warning)) {
			recurring = append(recurring, warningKind(warning))
		}
	}
	s.Acknowledged.Warnings = recurring
}

// acknowledge handles an [Acknowledge].
func (m *machine) acknowledge(ev Acknowledge) {
	var seen []*errcode.Error
	// Users do not see the end of a run until it is announced.
	if last := m.Last(); last != nil && last.Status.Ended() && !m.Work.Announce && (ev.Run == 0 || ev.Run == last.Number) {
		seen = m.attentionWarnings(last)
		last.Acknowledged = m.Now.UTC()
	}
	if ev.Run == 0 {
		seen = append(seen, m.Inherited.Warning)
		m.Inherited = Concerns{}
		m.Acknowledged.At = m.Now.UTC()
	}
	for _, warning := range seen {
		if warning != nil && !slices.Contains(m.Acknowledged.Warnings, warningKind(warning)) {
			m.Acknowledged.Warnings = append(slices.Clip(m.Acknowledged.Warnings), warningKind(warning))
		}
	}
}
