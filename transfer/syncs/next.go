package syncs

import (
	"slices"
	"strings"

	"godwit/transfer/errcode"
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
	complete := run.GapCount == 0 || (spec.IgnoreErrors && run.avoidsGaps())
	verdict, reason := Deletions(spec.MaxDelete, obstacles, run.Cursor.Listed, complete)
	if reason == emptySource && spec.Filter.restricts() {
		reason = "no file of the source is selected"
	}
	if verdict == Refused && !spec.IgnoreErrors {
		reason += "; correct the errors, or pass --ignore-errors to delete in spite of them"
	}
	deleted := run.Step == StepDelete || run.Step == StepUnblock
	switch {
	case run.DryRun && verdict == Refused:
		return "", statusOf(run), "a run would delete nothing, because " + reason
	case run.DryRun:
		return "", statusOf(run), reason
	case run.Step == StepCopy && counts.Done[Failed].Files > counts.Blocked:
		return StepRetry, "", ""
	case run.Step == StepDelete && counts.Blocked > 0:
		return StepUnblock, "", ""
	case deleted, counts.Deletable.Files == 0:
		return "", statusOf(run), ""
	case verdict == Proceed:
		return StepDelete, "", ""
	case verdict == Held && counts.Done[Failed].Files+run.GapCount > counts.Blocked:
		reason += "; raise --max-delete, because a run with errors does not wait for approval"
	case verdict == Held && counts.Blocked == 0:
		return "", StatusHeld, reason
	case verdict == Held:
		reason += "; raise --max-delete to make room for the files that have failed"
	}
	return "", StatusIncomplete, "nothing was deleted, because " + reason
}

// avoidsGaps reports whether the plan is known to have no deletion in any gap. That does not hold for a
// listing that has failed as a whole, nor for a missing disk, whose mount point is listed as empty.
func (r *Run) avoidsGaps() bool {
	return r.GapCount == int64(len(r.Gaps)) && !slices.ContainsFunc(r.Gaps, func(g Gap) bool {
		isMountPoint := func(point string) bool { return strings.HasSuffix(point+"/", "/"+g.Folder) }
		return g.Folder == "" || slices.ContainsFunc(r.Mounts, isMountPoint)
	})
}

// AddGaps counts the gaps that the run does not have yet, and keeps the first [MaxGaps] of them.
func (r *Run) AddGaps(gaps []Gap) {
	for _, g := range gaps {
		if slices.ContainsFunc(r.Gaps, func(o Gap) bool { return o.Folder == g.Folder && o.AtDestination == g.AtDestination }) {
			continue
		}
		r.GapCount++
		if len(r.Gaps) < MaxGaps {
			r.Gaps = append(slices.Clip(r.Gaps), g)
		}
	}
}

// statusOf returns the status of a run that has no further step.
func statusOf(run *Run) Status {
	left := run.Counts
	if left.Pending.Files+left.Deletable.Files+left.Done[Failed].Files+run.GapCount > 0 {
		return StatusIncomplete
	}
	return StatusSucceeded
}

// Rearm makes the failed entries of a page pending again for the steps StepRetry and StepUnblock,
// and reports whether it has changed any.
func (r *Rules) Rearm(entries []Entry, step Step) (changed bool) {
	for i, e := range entries {
		if e.Action != NoAction || e.Outcome != Failed || e.Source == nil || !triesAgain(&e, step) {
			continue
		}
		if again, _ := r.Decide(e.Path, e.Source, e.Destination, &e); again.Action != NoAction {
			entries[i] = again
			changed = true
		}
	}
	return changed
}

// triesAgain reports whether a step can have another result for a failed entry.
func triesAgain(e *Entry, step Step) bool {
	if step == StepUnblock {
		return e.Blocked()
	}
	switch e.Err.Code {
	case errcode.PathInvalid, errcode.PathEscape, errcode.NameCollision, errcode.DestExists:
		return false
	}
	return true
}
