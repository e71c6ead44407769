package syncs

import (
	"fmt"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// This file handles moves within one disk or server, which rename files instead of copying them.
//
// A source is saved in the record or the page before it is renamed, so that the next owner recognizes it at the
// destination. Whole folders are renamed before planning, and are counted instead of their files. If a folder is moved
// file by file on a local disk or SFTP, the new folder gets the source folder's owner and mode. Anything that cannot be
// renamed is copied, with a warning. An outbox also renames, so its event may report the old size and checksum of a
// file that was rewritten just before.

// HasTakenSources reports whether the run removed, archived or renamed any source file or folder.
func (r *Run) HasTakenSources() bool { return r.Counts.Removed > 0 || r.RenamedFolders > 0 }

// mayHaveRenamedFolders reports whether the run may have renamed folders, so that the source folder may be gone.
func (r Run) mayHaveRenamedFolders() bool { return r.RenamedFolders > 0 || len(r.Renaming) > 0 }

// beginPlan renames whole folders where possible, and then plans and executes the rest.
func (m *machine) beginPlan() {
	run := m.run()
	begins := run.isPlanning() && run.Cursor.Paths == 0 && run.isFull()
	// Move files one by one if the run is restricted to a dry run's changes or was delayed, because a folder may have
	// gained files in the meantime.
	if spec := m.activity.spec; begins && spec.RenamesFolders() && run.Binding == nil && !spec.Submission.Delayed {
		m.call(RenameFolders{m.pass()})
		return
	}
	m.planAndDispatch()
}

// onFoldersRenamed handles the result of RenameFolders and starts renaming the next folders, if any. It saves their
// names first, so that a node that takes over after a crash does not treat them as missing.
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

// renameWarnings returns warnings about anything that was not preserved by a move within a single disk or server.
func renameWarnings(spec *plan.Spec, run *Run) (warnings []warning) {
	if !spec.MayRename() {
		return nil
	}
	counts := run.Total()
	if n := counts.Done[plan.New].Files + counts.Done[plan.Changed].Files - counts.Renamed.Files; n > 0 && !run.DryRun {
		warnings = append(warnings, warning{informative, fmt.Sprintf("%s had to be copied instead of renamed; %s", plan.CountedFiles(n), errcode.LostInCopy)})
	}
	return warnings
}
