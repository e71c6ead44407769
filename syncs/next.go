package syncs

import (
	"slices"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Next decides what follows the current step of a run, once that step has ended. It returns either
// another step, or "" with the status and the reason with which the run ends.
func Next(spec *Spec, run *Run) (step Step, status Status, reason string) {
	counts := run.Counts
	if run.DryRun {
		counts.Deletable = counts.Done[Deleted]
	}
	obstacles := counts
	if spec.IgnoreErrors {
		obstacles.Done[Failed] = Amount{}
	}
	// With --ignore-errors, a run deletes although a folder could not be listed, because the plan has no
	// deletion in such a folder. A disk that is not mounted is different: its mount point is listed as empty,
	// so the run would delete the copies of all its files. TestIgnoreErrorsDeletesOnlyOutsideFolderErrors
	// shows this in the case "missing disk".
	complete := run.FolderErrorCount == 0 || (spec.IgnoreErrors && run.avoidsFolderErrors())
	verdict, reason := Deletions(spec.MaxDelete, obstacles, run.Cursor.Listed, complete)
	advice := "raise --max-delete"
	if late := spec.Order.holds(run.Cursor.Findings.ForeignDeletions); late != "" && verdict == Proceed {
		verdict = Held
		reason = late
		advice = "repeat the command"
	}
	if reason == emptySource && spec.Filter.Restricts() {
		reason = "no file of the source is selected"
	}
	if verdict == Refused && !spec.IgnoreErrors {
		reason += "; correct the errors, or pass --ignore-errors to delete in spite of them"
	}
	deleted := run.Step == StepDelete || run.Step == StepUnblock
	final := nextFinalStep(spec, run)
	switch {
	case run.DryRun && verdict == Refused:
		return "", statusOf(run), "a run would delete nothing, because " + reason
	case run.DryRun:
		return "", statusOf(run), reason
	case run.Step == StepCopy && run.leavesUnstable() && counts.changing() > 0:
		return StepStable, "", ""
	case (run.Step == StepCopy || run.Step == StepStable) && counts.Done[Failed].Files > counts.Blocked:
		return StepRetry, "", ""
	case run.Step == StepDelete && counts.Blocked > 0:
		return StepUnblock, "", ""
	case final != "" && !deleted:
		return final, "", ""
	case spec.IgnoreErrors && !deleted && counts.Blocked > 0 && counts.Deletable.Files == 0:
		// No deletion will make room. In this step, a full destination stops the run, which may then wait for space.
		return StepUnblock, "", ""
	case deleted, counts.Deletable.Files == 0:
		return "", statusOf(run), unstableReason(spec, run)
	case verdict == Proceed:
		return StepDelete, "", ""
	case verdict == Held && counts.Done[Failed].Files+run.FolderErrorCount > counts.Blocked:
		reason += "; " + advice + ", because a run with errors does not wait for approval"
	case verdict == Held && counts.Blocked == 0:
		return "", StatusHeld, reason
	case verdict == Held:
		reason += "; " + advice + " to make room for the files that have failed"
	}
	return "", StatusIncomplete, "nothing was deleted, because " + reason
}

// nextFinalStep returns the next of the final steps that has work, or "".
func nextFinalStep(spec *Spec, run *Run) Step {
	steps := spec.policy().finalSteps(spec)
	for _, step := range steps[slices.Index(steps, run.Step)+1:] {
		if step.hasWork(&run.Counts) {
			return step
		}
	}
	return ""
}

// hasWork reports whether the step concerns any of the counted entries.
func (s Step) hasWork(c *Counts) bool {
	switch s {
	case StepRetry:
		return c.Done[Failed].Files > 0
	case StepStable:
		return c.changing() > 0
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

// avoidsFolderErrors reports whether the plan is known to have no deletion in a folder with an error. That does not hold for a
// listing that has failed as a whole, nor for a missing disk, whose mount point is listed as empty.
func (r *Run) avoidsFolderErrors() bool {
	return r.FolderErrorCount == int64(len(r.FolderErrors)) && !slices.ContainsFunc(r.FolderErrors, func(g FolderError) bool {
		isMountPoint := func(point string) bool { return strings.HasSuffix(point+"/", "/"+g.Folder) }
		return g.Folder == "" || slices.ContainsFunc(r.Mounts, isMountPoint)
	})
}

// AddFolderErrors counts the folder errors that the run does not have yet, and keeps the first [MaxFolderErrors] of them.
func (r *Run) AddFolderErrors(folderErrs []FolderError) {
	for _, g := range folderErrs {
		if slices.ContainsFunc(r.FolderErrors, func(o FolderError) bool { return o.Folder == g.Folder && o.AtDestination == g.AtDestination }) {
			continue
		}
		r.FolderErrorCount++
		if len(r.FolderErrors) < MaxFolderErrors {
			r.FolderErrors = append(slices.Clip(r.FolderErrors), g)
		}
	}
}

// statusOf returns the status of a run that has no further step.
func statusOf(run *Run) Status {
	left := run.Counts
	if left.Pending.Files+left.Deletable.Files+left.Done[Failed].Files+run.FolderErrorCount > 0 || run.leavesUnstable() {
		return StatusIncomplete
	}
	return StatusSucceeded
}

// leavesUnstable reports whether a run for which a caller waits has skipped files that are still changing.
// That caller must learn of them. A scheduled run leaves such files to the next run.
func (r *Run) leavesUnstable() bool {
	return r.Requested && !r.DryRun && r.Counts.Done[Unstable].Files > 0
}

func unstableReason(spec *Spec, run *Run) string {
	if !run.leavesUnstable() {
		return ""
	}
	if run.Counts.changing() == 0 {
		return "a marker counts as unstable, and is not copied, until all its files have arrived"
	}
	reason := "unstable files have changed during the run or are open for writing; run it again when the writing has ended"
	if spec.IfExists == request.IfExistsFail && run.Counts.Arrived > run.Counts.Removed {
		reason += ", with --backup-suffix '.{time}' to keep the copies of their earlier content, or --if-exists overwrite to replace them"
	}
	return reason
}

// PrepareStep gives the entries of a page their actions for a step after the first, and reports whether it has
// changed any.
func (r *Rules) PrepareStep(entries []Entry, step Step) (changed bool) {
	for i, e := range entries {
		// The run has stopped copying because the destination is full, and only removes the sources of
		// complete copies; see [Run.RemovesAfterFailure]. The files that it has not reached fail.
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
