package plan

import (
	"cmp"
	"slices"

	"godwit/syncs/filter"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// This file withholds planned copies: that of a file until the source has its done file, and that of a done file
// until the step StepCopyDone.

// NeededDoneFiles returns the sorted paths of the done files on which the entries of a page depend.
func (r *Rules) NeededDoneFiles(page *Page) (paths []string) {
	for i := range page.Entries {
		if e := &page.Entries[i]; e.dependsOnDoneFile() {
			paths = append(paths, r.Filter.Done.For(e.Path)...)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// Withhold takes the copies out of a page that have to wait.
func (r *Rules) Withhold(page *Page, doneFiles DoneFiles) {
	page.Counts = Counts{}
	for i := range page.Entries {
		e := &page.Entries[i]
		if e.dependsOnDoneFile() && !r.Filter.Done.Matches(e.Path) {
			r.requireDoneFile(e, doneFiles)
		}
		r.withholdDoneFile(e)
		page.Counts.Count(e, r.Run)
	}
}

// IsDoneFile reports whether the result of a lookup can serve as a done file.
func (f *File) IsDoneFile() bool {
	return f.Err == nil && !f.Absent && f.Version.Kind != content.Special
}

// doneFileIDFor returns the id of the nearest done file that covers a file. If there is none, it returns 0 and
// the error of a done file that could not be looked up, if any.
func (r *Rules) doneFileIDFor(e *Entry, doneFiles DoneFiles) (_ uint64, failure *errcode.Error) {
	for _, path := range slices.Backward(r.Filter.Done.For(e.Path)) {
		f, known := doneFiles.Found[path]
		if known && f.IsDoneFile() && !r.isStale(&f, e, doneFiles.Indexed) {
			return f.id(), nil
		}
		failure = cmp.Or(failure, f.Err)
	}
	return 0, failure
}

func (r *Rules) requireDoneFile(e *Entry, doneFiles DoneFiles) {
	id, failure := r.doneFileIDFor(e, doneFiles)
	if failure == nil {
		e.setDoneFileID(id)
	}
	if id != 0 || !e.mayBeCopied() {
		return
	}
	e.Action = NoAction
	e.Err = nil
	// ignore clears the source of the entry, so that the steps which retry files do not copy it either.
	e.ignore()
	if failure == nil {
		e.Withheld = true
		return
	}
	err := *failure
	err.Message = "cannot use its marker: " + err.Message
	e.Run = r.Run
	e.Fail(&err)
}

func (r *Rules) withholdDoneFile(e *Entry) {
	if e.leadsToCopy() && r.Filter.Done.Matches(e.Path) {
		e.Action = NoAction
		e.Outcome = Unstable
		// Without a run number the entry is the same in every run, so its page is not stored again.
		e.Run = 0
		e.Withheld = true
	}
}

func (e *Entry) leadsToCopy() bool { return e.Action == Copy || e.Action == Stat || e.Action == Verify }

// mayBeCopied reports whether this step or a later one may copy a planned entry.
func (e *Entry) mayBeCopied() bool {
	retried := e.Action == NoAction && e.Source != nil && (e.Outcome == Unstable || e.Outcome == Failed)
	return retried || e.leadsToCopy()
}

func (e *Entry) dependsOnDoneFile() bool { return e.mayBeCopied() || e.FailedEarlier }

// awaitsFiles reports whether the entry is a done file that waits for the copies of its files.
func (e *Entry) awaitsFiles() bool { return e.Withheld && e.Outcome == Unstable }

// mayHaveDeliveredFiles returns the value of FilesDelivered for the next run. A done file that still waits
// counts too, because its run may have been interrupted after it moved the files.
func (e *Entry) mayHaveDeliveredFiles() bool { return e.FilesDelivered || e.awaitsFiles() }

func checkDoneFile(s *Spec) *errcode.Error {
	if s.DoneFile == "" {
		return nil
	}
	problem := filter.ParseDonePattern(s.DoneFile).Problem()
	if problem == "" && (len(s.DoneFile) > maxDonePattern || CheckPath(s.DoneFile) != nil) {
		problem = "the pattern is not a valid file name"
	}
	if problem == "" {
		return nil
	}
	return errcode.Invalid(errcode.Field, "done_file", "%s; use a form such as '{name}.done', '{stem}.ok' or _SUCCESS", problem)
}

// maxDonePattern is the longest [filter.DonePattern] in bytes.
const maxDonePattern = 255
