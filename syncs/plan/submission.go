package plan

import (
	"fmt"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
)

// This file prevents a delayed sync from destroying files that were written after it was requested. Modification times are
// checked before a file is overwritten or moved. That does not work for deletions, because files keep their old times when their
// folder is moved, so a delayed sync needs approval to delete files it did not write.

// Submission records when the user requested a sync and whether it has been delayed since.
type Submission struct {
	evidence.Submission `record:",inline"`
	// Resumed is set if the sync had to start over after a pause, a crash or a long outage. It is not set for a single failed
	// request, so that brief errors do not make deletions require approval.
	Resumed bool `record:"resumed"`
	// FirstRun is the number of the first sync run whose results belong to this request.
	FirstRun int64 `record:"first_run"`
}

// AfterWait returns a spec that is marked as delayed, for use when the sync continues after an interruption.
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

// protectLaterChanges keeps a resumed sync from undoing changes made to a file after the sync copied it. It fails the entry if
// the copy has since been replaced, or has been removed twice. It does not depend on clocks.
func (r *Rules) protectLaterChanges(e, last *Entry) {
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
		// Otherwise a program that removes files from the destination would receive them again on every retry.
		e.Fail(errcode.Errorf(errcode.DestEmptied, "destination file disappeared twice; "+
			"run the command again to copy it, or use 'godwit sync --outbox' if a program collects the files"))
	case e.Destination == nil, e.Action != Copy:
	case failedWith(errcode.DestChanged), delivered && e.Destination.Comparable() && !r.destinationUnchanged(e):
		e.Fail(errcode.NewerDestination())
	}
}

// OwnCopy returns the file's last synced state if the destination is known to be a copy of the source, and nil otherwise. A file
// that only looks like the result of an interrupted copy does not count, since a user could have written it.
func (e *Entry) OwnCopy() *Synced {
	s := e.Synced
	if s == nil || s.Source == unknownSource(s.Source.Kind) || (s.isArrival() && s.Superseded) {
		return nil
	}
	return s
}

// Holds returns the reason that the deletions require approval, or "" if they do not. foreign is the number of files to delete
// that the sync did not write or that were modified since.
func (o *Submission) Holds(foreign int64) string {
	if !o.Resumed || foreign == 0 {
		return ""
	}
	return fmt.Sprintf("delayed sync would delete %s that it did not write", CountedFiles(foreign))
}
