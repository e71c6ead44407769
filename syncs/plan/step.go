package plan

import "godwit/transfer/errcode"

// Step is a phase of a sync.
type Step string

// The steps, in order.
const (
	// StepCopy builds the plan and copies files concurrently.
	StepCopy Step = "COPY"
	// StepStable retries the files that were still being written.
	StepStable Step = "STABLE"
	// StepRetry retries failed entries.
	StepRetry  Step = "RETRY"
	StepDelete Step = "DELETE"
	// StepUnblock runs after the deletions, and retries the files that failed because of a name conflict or a full
	// disk.
	StepUnblock Step = "UNBLOCK"
	// StepRemove removes the source files that earlier steps copied.
	StepRemove Step = "REMOVE"
	// StepCopyDone copies marker files such as _SUCCESS, after the files they cover.
	StepCopyDone Step = "COPY_DONE"
	// StepRemoveDone removes marker files from the source, after the files they cover.
	StepRemoveDone Step = "REMOVE_DONE"
)

// FinalSteps returns the steps that run after copying, excluding deletions.
func (s *Spec) FinalSteps() []Step { return s.policy().finalSteps(s) }

// HasWork reports whether the step has any files to process.
func (s Step) HasWork(c *Counts) bool {
	switch s {
	case StepRetry:
		return c.Done[Failed].Files > 0
	case StepStable:
		return c.Changing() > 0
	case StepCopyDone:
		return c.Withheld > 0
	case StepRemove, StepRemoveDone:
		return c.Removable > 0
	case StepDelete:
		return c.Deletable.Files > 0
	case StepUnblock:
		return c.Blocked > 0
	}
	return c.Pending.Files > 0
}

// PrepareStep assigns the step's actions to entries and reports whether any changed.
func (r *Rules) PrepareStep(entries []Entry, step Step) (changed bool) {
	for i, e := range entries {
		// A file that was never processed can reach the removal step only if the destination filled up. Mark it as
		// failed so that its source is kept.
		if step == StepRemove && !e.hasOutcome() {
			entries[i].Fail(errNoSpace())
			changed = true
		}
		if step == StepRemove && e.removable() && !r.Filter.Done.Matches(e.Path) {
			entries[i].planRemoval()
			changed = true
		}
		ended := e.Action == NoAction && e.Source != nil
		if !ended || !triesAgain(&e, step) {
			continue
		}
		if again, _ := r.Decide(e.Path, e.Source, e.Destination, &e); again.Action != NoAction || step == StepStable {
			again.Opened = e.Opened
			again.Unrecorded = e.Unrecorded
			r.withholdDoneFile(&again)
			again.Variant = e.Variant
			entries[i] = again
			changed = true
		}
	}
	return changed
}

// triesAgain reports whether e should be retried in the given step.
func triesAgain(e *Entry, step Step) bool {
	switch {
	case step == StepStable:
		return e.Outcome == Unstable && !e.Withheld
	case step == StepRemove, e.Outcome != Failed:
		return false
	case step == StepUnblock:
		return e.Blocked()
	}
	switch e.Err.Code {
	case errcode.PathInvalid, errcode.PathEscape, errcode.NameCollision, errcode.DestExists, errcode.NotPreviewed:
		return false
	}
	return true
}

// MayNeedTransfer reports whether e is a large file that may still have to be copied.
func (e *Entry) MayNeedTransfer() bool {
	pending := e.Action != NoAction && e.Action != Delete
	waiting := triesAgain(e, StepStable) || triesAgain(e, StepUnblock)
	mayBeCopied := pending || waiting
	return mayBeCopied && e.Size() > LargeFile
}
