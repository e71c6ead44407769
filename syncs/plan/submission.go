package plan

import (
	"fmt"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
)

// This file prevents a delayed sync from destroying files written after it was submitted. Batches check the
// time of each file they replace or move. That does not work for deletions, because files in a folder that
// was moved in keep their old times, so a delayed sync needs approval to delete files it did not write.

// Submission describes the user request that a sync's runs are executing.
type Submission struct {
	evidence.Submission `record:",inline"`
	// Resumed is set if the sync relists its folders after a pause, a crash or an outage that exhausted its retries. A
	// single failed request sets only Delayed, so that brief errors do not make a mirror wait for approval.
	Resumed bool `record:"resumed"`
	// FirstRun is the lowest [Entry.Run] among the files synced for this submission.
	FirstRun int64 `record:"first_run"`
}

// AfterWait returns the spec to use when a run continues after a delay.
func (s *Spec) AfterWait() *Spec {
	if s.Submission.Delayed || s.Submission.Time.IsZero() {
		return s
	}
	waited := *s
	waited.Submission.Delayed = true
	return &waited
}

// AfterFailure is like [Spec.AfterWait] for a temporary error. Without --retry-for, retries do not count as a delay.
func (s *Spec) AfterFailure() *Spec {
	if s.Template.RetryFor == 0 {
		return s
	}
	return s.AfterWait()
}

// keepLaterChange fails a mirror entry if an earlier run of the same submission copied the file and the copy
// was then replaced, or removed a second time. It does not depend on clocks. last is the earlier run's entry.
func (r *Rules) keepLaterChange(e, last *Entry) {
	seen := r.Submission.Resumed && last != nil && last.Run >= r.Submission.FirstRun
	if !seen || e.Source == nil || e.Action == NoAction || r.DeliversOnce() {
		return
	}
	failedWith := func(code errcode.Code) bool {
		return last.Outcome == Failed && last.Err != nil && last.Err.Code == code
	}
	delivered := e.Synced != nil && (last.IsInSync() || last.Outcome == Skipped)
	missing := e.Destination == nil && e.Synced != nil && e.Synced.Source.Compare(e.Source) != content.Unequal
	switch {
	case missing && (failedWith(errcode.DestEmptied) || (delivered && last.Outcome == Repaired)):
		// Otherwise a program that collects the copies would receive them again on every retry.
		e.Fail(errcode.Errorf(errcode.DestEmptied, "destination file disappeared twice; "+
			"run the command again to copy it, or use 'godwit sync --outbox' if a program collects the files"))
	case e.Destination == nil, e.Action != Copy:
	case failedWith(errcode.DestChanged), delivered && e.Destination.Conclusive() && !r.isOwn(e):
		e.Fail(errcode.NewerDestination())
	}
}

// OwnCopy returns the record of the file that the sync is known to have written or adopted, or nil. A file
// that merely resembles an interrupted copy could be a user's edit of the same size; see [Rules.recoverCopy].
func (e *Entry) OwnCopy() *Synced {
	s := e.Synced
	if s == nil || s.Source == unknownSource(s.Source.Kind) || (s.isArrival() && s.Superseded) {
		return nil
	}
	return s
}

// Holds returns the reason that a run's deletions require approval, or "". foreign is the number of files to
// delete that the sync did not write or that were modified since.
func (o *Submission) Holds(foreign int64) string {
	if !o.Resumed || foreign == 0 {
		return ""
	}
	return fmt.Sprintf("delayed sync would delete %s that it did not write", CountedFiles(foreign))
}
