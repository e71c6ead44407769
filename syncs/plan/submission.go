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
	// FirstRun is the lowest [Entry.Run] of the files that were found to be in sync since this request.
	FirstRun int64 `record:"first_run"`
}

// AfterWait returns s marked as delayed.
func (s *Spec) AfterWait() *Spec {
	if s.Submission.Delayed || s.Submission.Time.IsZero() {
		return s
	}
	waited := *s
	waited.Submission.Delayed = true
	return &waited
}

// AfterFailure returns s marked as delayed if it has --retry-for. Other retries are too short to count as a delay.
func (s *Spec) AfterFailure() *Spec {
	if s.Template.RetryFor == 0 {
		return s
	}
	return s.AfterWait()
}

// protectLaterChanges keeps a resumed sync from undoing changes that were made to a copy in the meantime.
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
		// Another program keeps removing the copy. Fail instead of sending it the same file on every retry.
		e.Fail(errcode.Errorf(errcode.DestEmptied, "destination file disappeared twice; "+
			"run the command again to copy it, or use 'godwit sync --outbox' if a program collects the files"))
	case e.Destination == nil, e.Action != Copy:
	case failedWith(errcode.DestChanged), delivered && e.Destination.Comparable() && !r.destinationUnchanged(e):
		e.Fail(errcode.NewerDestination())
	}
}

// OwnCopy returns the last synced state if the sync is certain that it wrote or adopted the destination file, and nil otherwise.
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
