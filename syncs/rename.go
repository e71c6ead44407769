package syncs

import (
	"fmt"
	"strings"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// This file has the rules of a move within one place, which renames its files in place of copying them.
//
// The record or the page has the source before it is renamed, so that the next owner recognizes it at the destination.
// Whole folders are renamed before the plan, and are counted in place of their files. If a folder is moved file by
// file, its new folder gets the owner and mode of the source, on a disk and on SFTP. What cannot be renamed is copied,
// with a warning. An outbox renames too, so its event may have the earlier size and checksum of a file that was
// rewritten just before.

// HasTakenSources reports whether the run has removed, archived or renamed anything of its source.
func (r *Run) HasTakenSources() bool { return r.Counts.Removed > 0 || r.RenamedFolders > 0 }

// mayHaveRenamedFolders reports whether the source folder may be gone because of the run.
func (r Run) mayHaveRenamedFolders() bool { return r.RenamedFolders > 0 || len(r.Renaming) > 0 }

// beginPlan renames whole folders, if the run does that, and then plans and executes the rest.
func (m *machine) beginPlan() {
	run := m.run()
	begins := run.isPlanning() && run.Cursor.Paths == 0 && !run.DryRun && !run.Partial
	// A run that is bound to a preview moves file by file, because a folder may have gained files that the
	// preview has not shown. So does a run that has waited.
	if spec := m.activity.spec; begins && spec.RenamesFolders() && run.Binding == nil && !spec.Submission.Delayed {
		m.call(RenameFolders{m.pass()})
		return
	}
	m.planAndDispatch()
}

// onFoldersRenamed records the next folders before they are renamed, so that the next owner does not take them
// for missing.
func (m *machine) onFoldersRenamed(r FoldersRenamed) {
	run := m.run()
	run.RenamedFolders += r.Count
	run.Renaming = r.Next
	if len(r.Next) == 0 {
		m.planAndDispatch()
		return
	}
	m.persist()
	m.call(RenameFolders{m.pass()})
}

// renameWarnings says what a move within one place has not kept.
func renameWarnings(spec *plan.Spec, run *Run) (warnings []warning) {
	if !spec.MayRename() {
		return nil
	}
	counts := run.Total()
	if n := counts.Done[plan.New].Files + counts.Done[plan.Changed].Files - counts.Renamed.Files; n > 0 && !run.DryRun {
		warnings = append(warnings, warning{informative, fmt.Sprintf("%s had to be copied instead of renamed; %s", plan.CountedFiles(n), errcode.LostInCopy)})
	}
	if keepsLinks(spec, run) {
		text := fmt.Sprintf("%s (%d)", keptLinks, counts.SkippedLinks)
		if spec.Template.Source.Scheme().IsLocal() {
			text += "; to move them, pass --links keep"
		}
		warnings = append(warnings, warning{errcode.LinksSkipped, text})
	}
	return warnings
}

// keptLinks begins the warning of a move that has left links behind.
const keptLinks = "the source keeps its symbolic links"

// IsLinkWarning reports whether a warning of a run is about the links that it has skipped.
func IsLinkWarning(text string) bool { return strings.HasPrefix(text, keptLinks) }

// keepsLinks reports whether a move within one place has taken files or folders, and has left links behind unasked.
func keepsLinks(spec *plan.Spec, run *Run) bool {
	return spec.MayRename() && run.Counts.SkippedLinks > 0 && spec.Links == "" && (run.Total().Removed > 0 || spec.RemoveSourceDirs)
}
