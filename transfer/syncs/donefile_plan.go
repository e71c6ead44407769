package syncs

import (
	"slices"

	"godwit/transfer/content"
)

// This file withholds planned copies: that of a file until the source has its done file, and that of a done file
// until the step StepCopyDone.

// NeededDoneFiles returns the sorted paths of the done files that would allow the copies of a page.
func (r *Rules) NeededDoneFiles(page *Page) (paths []string) {
	for i := range page.Entries {
		if e := &page.Entries[i]; e.mayBeCopied() {
			paths = append(paths, r.Filter.Done.For(e.Path)...)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// Withhold takes the copies out of a page that have to wait. found has what the source has at the paths of
// [Rules.NeededDoneFiles].
func (r *Rules) Withhold(page *Page, found map[string]File) {
	page.Counts = Counts{}
	for i := range page.Entries {
		e := &page.Entries[i]
		if e.mayBeCopied() && !r.Filter.Done.Matches(e.Path) {
			r.requireDoneFile(e, found)
		}
		r.withholdDoneFile(e)
		page.Counts.Count(e, r.Run)
	}
}

// IsDoneFile reports whether the result of a lookup can serve as a done file.
func (f *File) IsDoneFile() bool {
	return f.Err == nil && !f.Absent && f.Version.Kind != content.Special
}

func (r *Rules) requireDoneFile(e *Entry, found map[string]File) {
	var failed File
	for _, path := range r.Filter.Done.For(e.Path) {
		f, known := found[path]
		if known && f.IsDoneFile() {
			return
		}
		if f.Err != nil {
			failed = f
		}
	}
	e.Action = NoAction
	e.Err = nil
	e.ignore() // without a source, no later step copies the file
	if failed.Err == nil {
		e.Withheld = true
		return
	}
	err := *failed.Err
	err.Message = "cannot use its marker: " + err.Message
	e.Run = r.Run
	e.Fail(&err)
}

func (r *Rules) withholdDoneFile(e *Entry) {
	if e.leadsToCopy() && r.Filter.Done.Matches(e.Path) {
		e.Action = NoAction
		e.Outcome = Unstable
		e.Run = 0 // so that the page stays the same while the file waits
		e.Withheld = true
	}
}

func (e *Entry) leadsToCopy() bool { return e.Action == Copy || e.Action == Stat || e.Action == Verify }

// mayBeCopied reports whether this step or a later one may copy a planned entry.
func (e *Entry) mayBeCopied() bool {
	retried := e.Action == NoAction && e.Source != nil && (e.Outcome == Unstable || e.Outcome == Failed)
	return retried || e.leadsToCopy()
}

// awaitsFiles reports whether the entry is a done file that waits for the copies of its files.
func (e *Entry) awaitsFiles() bool { return e.Withheld && e.Outcome == Unstable }

// owed returns the value of Owed for the next run.
func (e *Entry) owed() bool { return e.Owed || e.awaitsFiles() }
