package plan

import (
	"cmp"
	"slices"

	"godwit/syncs/filter"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// This file implements --done-file. A file is not copied until its marker file, such as _SUCCESS, exists at the source. The
// marker file itself is copied last.

// NeededDoneFiles returns the sorted paths of the marker files that must be looked up before the given entries can be
// copied.
func (r *Rules) NeededDoneFiles(page *Page) (paths []string) {
	for i := range page.Entries {
		if e := &page.Entries[i]; e.dependsOnDoneFile() {
			paths = append(paths, r.Filter.Done.For(e.Path)...)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// Withhold postpones files whose marker file does not exist yet, as well as the marker files themselves.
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

// IsDoneFile reports whether f exists and is not a device, pipe or socket.
func (f *File) IsDoneFile() bool {
	return f.Err == nil && !f.Absent && f.Version.Kind != content.Special
}

// doneFileIDFor returns the ID of the nearest marker file for e, or 0 if there is none.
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
	// The file has no usable marker file, so skip it for the rest of this run, including retries.
	e.ignore()
	if failure == nil {
		e.Withheld = true
		return
	}
	err := *failure
	err.Message = "cannot use marker file: " + err.Message
	e.Run = r.Run
	e.Fail(&err)
}

func (r *Rules) withholdDoneFile(e *Entry) {
	if e.leadsToCopy() && r.Filter.Done.Matches(e.Path) {
		e.Action = NoAction
		e.Outcome = Unstable
		// Do not record the run number. A marker file may wait for many runs, and its entry would otherwise change, and
		// have to be saved again, in each of them.
		e.Run = 0
		e.Withheld = true
	}
}

func (e *Entry) leadsToCopy() bool { return e.Action == Copy || e.Action == Stat || e.Action == Verify }

// mayBeCopied reports whether e may be copied in this step or a later one.
func (e *Entry) mayBeCopied() bool {
	ended := e.Action == NoAction && e.Source != nil
	unsuccessful := e.Outcome == Unstable || e.Outcome == Failed
	retried := ended && unsuccessful
	return retried || e.leadsToCopy()
}

func (e *Entry) dependsOnDoneFile() bool { return e.mayBeCopied() || e.FailedEarlier }

// isWaitingDoneFile reports whether e is a marker file that is waiting for other files to be copied.
func (e *Entry) isWaitingDoneFile() bool { return e.Withheld && e.Outcome == Unstable }

// mayHaveDeliveredFiles reports whether any file covered by the marker file e may have been copied. A waiting marker counts,
// because the sync may have been interrupted right after moving its files.
func (e *Entry) mayHaveDeliveredFiles() bool { return e.FilesDelivered || e.isWaitingDoneFile() }

func checkDoneFile(s *Spec) *errcode.Error {
	if s.DoneFile == "" {
		return nil
	}
	problem := filter.ParseDonePattern(s.DoneFile).Problem()
	if problem == "" && (len(s.DoneFile) > maxDonePattern || CheckPath(s.DoneFile) != nil) {
		problem = "pattern is not a valid file name"
	}
	if problem == "" {
		return nil
	}
	return errcode.Invalid(errcode.Field, "done_file", "%s; use a form such as '{name}.done', '{stem}.ok' or _SUCCESS", problem)
}

// maxDonePattern is the maximum length of a [filter.DonePattern] in bytes.
const maxDonePattern = 255
