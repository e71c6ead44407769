package plan

import (
	"time"

	"godwit/transfer/content"
)

// This file detects stale marker files (such as _SUCCESS) that remain at the source after their files were moved. They must not
// mark newer files as complete. Comparing times is not enough, because a tool that copies a finished folder may write the marker
// file first.

// DoneFiles holds the state of marker files such as _SUCCESS, keyed by path.
type DoneFiles struct {
	// Found holds the marker files as they are now at the source.
	Found map[string]File
	// Indexed holds the entries that the previous run recorded for the marker files.
	Indexed map[string]Entry
}

// OlderDoneFiles returns the marker files in found that are older than a file they cover.
func (r *Rules) OlderDoneFiles(page *Page, found map[string]File) (older []Entry) {
	for i := range page.Entries {
		e := &page.Entries[i]
		for _, path := range r.Filter.Done.For(e.Path) {
			if f := found[path]; r.policy().mayPostdateDoneFile(e, &f) {
				older = append(older, Entry{Path: path})
			}
		}
	}
	return older
}

// isStale reports whether the marker file was left over from an earlier set of files, and so does not apply to e.
func (r *Rules) isStale(doneFile *File, e *Entry, indexed map[string]Entry) bool {
	if !r.policy().mayPostdateDoneFile(e, doneFile) {
		return false
	}
	last := indexed[doneFile.Path]
	delivered := last.Synced.isArrival() && !last.Removed && !r.SourceChanged(last.Synced.Source, doneFile.Version)
	// Suppose "a" was moved but its marker file "a.ok" stayed at the source because it is excluded or cannot be removed. If the
	// sender starts writing a new "a", the old "a.ok" would cause it to be moved while it is still incomplete. See syncactor's
	// TestDoneFileThatStaysCoversNoLaterFile.
	return delivered || !r.Filter.SelectsPath(doneFile.Path)
}

// modifiedAfter reports whether both modification times are precise and v is newer than o.
func modifiedAfter(v, o *content.Version) bool {
	precise := !o.ModTime.IsZero() && max(v.Precision, o.Precision) <= time.Second
	return precise && v.ModTime.After(o.ModTime) && !v.SameTime(o)
}
