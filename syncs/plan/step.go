package plan

import "godwit/transfer/errcode"

// Step is the part of a run that is being executed.
type Step string

// The steps, in order.
const (
	// StepCopy plans and copies at the same time.
	StepCopy Step = "COPY"
	// StepStable looks at the unstable files again, after a wait.
	StepStable Step = "STABLE"
	// StepRetry tries the failed entries again.
	StepRetry  Step = "RETRY"
	StepDelete Step = "DELETE"
	// StepUnblock copies the files for which the deletions have made room.
	StepUnblock Step = "UNBLOCK"
	// StepRemove removes the sources whose copies the earlier steps have recorded.
	StepRemove Step = "REMOVE"
	// StepCopyDone copies the done files whose files have arrived; [Spec.FinalSteps] has its position.
	StepCopyDone Step = "COPY_DONE"
	// StepRemoveDone removes the done files whose files have left the source.
	StepRemoveDone Step = "REMOVE_DONE"
)

// FinalSteps returns the steps that follow the copying of files, apart from deletions.
func (s *Spec) FinalSteps() []Step { return s.policy().finalSteps(s) }

// HasWork reports whether the step concerns any of the counted entries.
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

// PrepareStep gives the entries of a page their actions for a step after the first, and reports whether it has
// changed any.
func (r *Rules) PrepareStep(entries []Entry, step Step) (changed bool) {
	for i, e := range entries {
		// The run has stopped copying because the destination is full, and only removes the sources of
		// complete copies. The files that it has not reached fail.
		if step == StepRemove && !e.hasOutcome() {
			entries[i].Fail(errNoRoom())
			changed = true
		}
		if step == StepRemove && e.removable() && !r.Filter.Done.Matches(e.Path) {
			entries[i].planRemoval()
			changed = true
		}
		if e.Action != NoAction || e.Source == nil || !triesAgain(&e, step) {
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

// triesAgain reports whether a step can have another result for an entry.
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

// MayNeedTransfer reports whether the entry is a large file that the run may have to copy, in any step.
func (e *Entry) MayNeedTransfer() bool {
	pending := e.Action != NoAction && e.Action != Delete
	waiting := triesAgain(e, StepStable) || triesAgain(e, StepUnblock)
	return (pending || waiting) && e.Size() > LargeFile
}
