package plan

import (
	"time"

	"godwit/transfer/content"
)

// This file detects stale marker files that a move left at the source, so that they do not mark newer files
// as complete. Comparing times is not enough, because a tool that copies a finished folder may write the
// marker before the files.

// DoneFiles holds the lookup results for the paths from [Rules.NeededDoneFiles].
type DoneFiles struct {
	// Found maps each path to its source file.
	Found map[string]File
	// Indexed holds the index entries for [Rules.OlderDoneFiles].
	Indexed map[string]Entry
}

// OlderDoneFiles returns an entry for each marker file in found that is older than a file the page would move.
func (r *Rules) OlderDoneFiles(page *Page, found map[string]File) (older []Entry) {
	for i := range page.Entries {
		e := &page.Entries[i]
		for _, path := range r.Filter.Done.For(e.Path) {
			if f := found[path]; r.policy().mayBeLaterDelivery(e, &f) {
				older = append(older, Entry{Path: path})
			}
		}
	}
	return older
}

// isStale reports whether doneFile belongs to an earlier delivery than e.
func (r *Rules) isStale(doneFile *File, e *Entry, indexed map[string]Entry) bool {
	if !r.policy().mayBeLaterDelivery(e, doneFile) {
		return false
	}
	last := indexed[doneFile.Path]
	delivered := last.Synced.isArrival() && !last.Removed && !r.SourceChanged(last.Synced.Source, doneFile.Version)
	// Suppose "a" was moved but "a.ok" stayed at the source because it is excluded or cannot be removed. If
	// the sender starts writing a new "a", the old marker would let the move take it while it is incomplete.
	// See syncactor's TestDoneFileThatStaysCoversNoLaterFile.
	return delivered || !r.Filter.SelectsPath(doneFile.Path)
}

// modifiedAfter reports whether both modification times are precise and v is newer than o.
func modifiedAfter(v, o *content.Version) bool {
	precise := !o.ModTime.IsZero() && max(v.Precision, o.Precision) <= time.Second
	return precise && v.ModTime.After(o.ModTime) && !v.SameTime(o)
}
