package syncs

import (
	"slices"
	"strings"

	"godwit/syncs/plan"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// nothingDeleted starts the reason of an incomplete run that skipped its deletions.
const nothingDeleted = "nothing was deleted: "

// Next decides what a run does after finishing its current step. It returns either the next step, or "" along with the
// run's final status and reason.
func Next(spec *plan.Spec, run *Run) (step plan.Step, status Status, reason string) {
	counts := run.Counts
	if run.DryRun {
		counts.Deletable = counts.Done[plan.Deleted]
	}
	obstacles := counts
	if spec.IgnoreErrors {
		obstacles.Done[plan.Failed] = plan.Amount{}
	}
	// With --ignore-errors, a run deletes files even if a folder could not be listed, because the plan has no deletions
	// in such a folder. An unmounted disk is different: its mount point is listed as empty, so the run would delete the
	// copies of all its files. See TestIgnoreErrorsDeletesOnlyOutsideFolderErrors, case "missing disk".
	ignoresFolderErrors := spec.IgnoreErrors && run.avoidsFolderErrors()
	complete := run.FolderErrorCount == 0 || ignoresFolderErrors
	decision, reason := plan.Deletions(spec.MaxDelete, obstacles, run.Cursor.Listed, complete)
	advice := "raise --max-delete"
	if late := spec.Submission.Holds(run.Cursor.Findings.ForeignDeletions); late != "" && decision == plan.Proceed {
		decision = plan.Held
		reason = late
		advice = "run the command again"
	}
	if reason == plan.EmptySource && spec.Filter.Restricts() {
		reason = "no source files match the filter"
	}
	if run.Cursor.Findings.Unclaimed > 0 && decision != plan.Refused {
		decision = plan.Held
		reason = strings.TrimPrefix(reason+"; "+unclaimedReason(spec, run), "; ")
		advice = "fix the errors"
	}
	if decision == plan.Refused && !spec.IgnoreErrors {
		reason += "; fix the errors, or pass --ignore-errors to delete anyway"
	}
	deleted := run.Step == plan.StepDelete || run.Step == plan.StepUnblock
	final := nextFinalStep(spec, run)
	troubled := counts.Done[plan.Failed].Files+run.FolderErrorCount > counts.Blocked
	deletes := counts.Deletable.Files > 0 && decision == plan.Proceed
	mayRetry := run.Step == plan.StepCopy || run.Step == plan.StepStable
	switch {
	case run.DryRun && decision == plan.Refused:
		return "", statusOf(run), "nothing would be deleted: " + reason
	case run.DryRun:
		return "", statusOf(run), reason
	case run.Step == plan.StepCopy && run.leavesUnstable() && counts.Changing() > 0:
		return plan.StepStable, "", ""
	case mayRetry && counts.Done[plan.Failed].Files > counts.Blocked:
		return plan.StepRetry, "", ""
	case run.Step == plan.StepDelete && counts.Blocked > 0:
		return plan.StepUnblock, "", ""
	case final != "" && !deleted:
		return final, "", ""
	case !deleted && run.needsRelisting(spec) && (deletes || !troubled): // a second run could hide a lost file
		return "", statusOf(run), reasonRelist
	case spec.IgnoreErrors && !deleted && counts.Blocked > 0 && counts.Deletable.Files == 0:
		// There is nothing to delete to free up space. Go to StepUnblock anyway, where a full destination stops the run
		// so that it can wait for space.
		return plan.StepUnblock, "", ""
	case deleted, counts.Deletable.Files == 0:
		return "", statusOf(run), unstableReason(spec, run)
	case decision == plan.Proceed:
		return plan.StepDelete, "", ""
	case decision == plan.Held && troubled:
		reason += "; " + advice + " (a run with errors cannot be approved)"
	case decision == plan.Held && counts.Blocked == 0:
		return "", StatusHeld, reason
	case decision == plan.Held:
		reason += "; " + advice + " to free space for the failed files"
	}
	return "", StatusIncomplete, nothingDeleted + reason
}

// unclaimedReason returns the part of a run's reason that asks the user to decide about extra files.
func unclaimedReason(spec *plan.Spec, run *Run) string {
	return plan.UnclaimedReason(namespace.Plain(spec.Name), run.Cursor.Findings.Unclaimed)
}

// nextFinalStep returns the next post-copy step that has work to do, or "" if there is none.
func nextFinalStep(spec *plan.Spec, run *Run) plan.Step {
	steps := spec.FinalSteps()
	for _, step := range steps[slices.Index(steps, run.Step)+1:] {
		if step.HasWork(&run.Counts) {
			return step
		}
	}
	return ""
}

// avoidsFolderErrors reports whether the plan is known to have no deletions inside folders that could not be listed. It
// returns false if an entire listing failed, or if a disk is unmounted, since its mount point then looks like an empty
// folder.
func (r *Run) avoidsFolderErrors() bool {
	return r.FolderErrorCount == int64(len(r.FolderErrors)) && !slices.ContainsFunc(r.FolderErrors, func(g plan.FolderError) bool {
		isMountPoint := func(point string) bool { return strings.HasSuffix(point+"/", "/"+g.Folder) }
		return g.Folder == "" || slices.ContainsFunc(r.Mounts, isMountPoint)
	})
}

// AddFolderErrors counts the folder errors that are new to the run, and keeps the first [MaxFolderErrors] of them.
func (r *Run) AddFolderErrors(folderErrs []plan.FolderError) {
	for _, g := range folderErrs {
		if slices.ContainsFunc(r.FolderErrors, func(o plan.FolderError) bool { return o.Folder == g.Folder && o.AtDestination == g.AtDestination }) {
			continue
		}
		r.FolderErrorCount++
		if len(r.FolderErrors) < MaxFolderErrors {
			r.FolderErrors = append(slices.Clip(r.FolderErrors), g)
		}
	}
}

// statusOf returns the status of a run that has no steps left.
func statusOf(run *Run) Status {
	left := run.Counts
	if left.Pending.Files+left.Deletable.Files+left.Done[plan.Failed].Files+run.FolderErrorCount > 0 || run.leavesUnstable() {
		return StatusIncomplete
	}
	return StatusSucceeded
}

// leavesUnstable reports whether a requested run skipped files that are still changing, which must be reported to the
// waiting caller. A scheduled run leaves such files to the next run.
func (r *Run) leavesUnstable() bool {
	return r.Requested && !r.DryRun && r.Counts.Done[plan.Unstable].Files > 0
}

func unstableReason(spec *plan.Spec, run *Run) string {
	if !run.leavesUnstable() {
		return ""
	}
	if run.Counts.Changing() == 0 {
		return "marker files are not copied until all their files have arrived"
	}
	reason := "some files changed during the run or are open for writing; run the sync again once they are complete"
	if spec.IfExists == request.IfExistsFail && run.Counts.Arrived > run.Counts.Removed {
		reason += ", with --backup-suffix '.{time}' to keep the earlier copies, or --if-exists overwrite to replace them"
	}
	return reason
}
