package plan

import (
	"fmt"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
)

// This file prevents a delayed sync from destroying files that were written after it was requested. Overwrites are checked by
// modification time. Deletions need approval instead, because a file that was moved into the folder keeps its old time.

// Submission records when the user requested a sync and whether it has been delayed since.
type Submission struct {
	evidence.Submission `record:",inline"`
	// Resumed is set if the sync restarted after a pause, a crash or a long outage. Brief errors do not count, or every
	// failed request would make deletions require approval.
	Resumed bool `record:"resumed"`
	// FirstRun is the lowest [Entry.Run] among the files found to be in sync since the user requested the sync.
	FirstRun int64 `record:"first_run"`
}

// AfterWait returns s marked as having been delayed since the user requested it. A delayed sync must not destroy files
// that were written after the request.
func (s *Spec) AfterWait() *Spec {
	if s.Submission.Delayed || s.Submission.Time.IsZero() {
		return s
	}
	waited := *s
	waited.Submission.Delayed = true
	return &waited
}

// AfterFailure is like [Spec.AfterWait], for a sync that is about to retry after an error. The sync counts as delayed
// only if --retry-for is set, because ordinary retries are too short to matter.
func (s *Spec) AfterFailure() *Spec {
	if s.Template.RetryFor == 0 {
		return s
	}
	return s.AfterWait()
}

// protectLaterChanges keeps a resumed sync from undoing changes that were made to a copy in the meantime.
func (r *Rules) protectLaterChanges(e, last *Entry) {
	seen := r.Submission.Resumed && last != nil && last.Run >= r.Submission.FirstRun
	mayWrite := e.Source != nil && e.Action != NoAction
	if !seen || !mayWrite || r.DeliversOnce() {
		return
	}
	failedWith := func(code errcode.Code) bool {
		return last.Outcome == Failed && last.Err.HasCode(code)
	}
	settled := last.IsInSync() || last.Outcome == Skipped
	delivered := e.Synced != nil && settled
	missing := e.Destination == nil && e.Synced != nil && e.Synced.Source.Compare(e.Source) != content.Unequal
	copiedAgain := delivered && last.Outcome == Repaired
	switch {
	case missing && (failedWith(errcode.DestEmptied) || copiedAgain):
		// Another program keeps removing the copy. Fail rather than delivering the same file again on every retry.
		e.Fail(errcode.Errorf(errcode.DestEmptied, "destination file disappeared twice; "+
			"run the command again to copy it, or use 'godwit sync --outbox' if a program collects the files"))
	case e.Destination == nil, e.Action != Copy:
	case failedWith(errcode.DestChanged), delivered && e.Destination.Comparable() && !r.destinationUnchanged(e):
		e.Fail(errcode.NewerDestination())
	}
}

// OwnCopy returns the last synced state if the destination file is certainly one that the sync wrote or found to be
// identical, and nil otherwise.
func (e *Entry) OwnCopy() *Synced {
	s := e.Synced
	if s == nil || s.Source == unknownSource(s.Source.Kind) {
		return nil
	}
	if s.isArrival() && s.Superseded {
		return nil
	}
	return s
}

// Holds returns the reason that the deletions require approval, or "" if they do not. The foreign parameter is the
// number of files to be deleted that the sync did not write or that have been modified since.
func (o *Submission) Holds(foreign int64) string {
	if !o.Resumed || foreign == 0 {
		return ""
	}
	return fmt.Sprintf("delayed sync would delete %s that it did not write", CountedFiles(foreign))
}
