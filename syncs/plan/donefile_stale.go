package plan

import (
	"time"

	"godwit/transfer/content"
)

// This file recognizes a done file that a move has left at the source, so that it does not declare a later
// file complete. It is not enough that the done file is older than the file, because a tool that copies a
// finished folder writes its files in any order.

// DoneFiles is what is known about the paths of [Rules.NeededDoneFiles].
type DoneFiles struct {
	// Found has what the source has at each path.
	Found map[string]File
	// Indexed has the entries of the index for [Rules.OlderDoneFiles].
	Indexed map[string]Entry
}

// OlderDoneFiles returns an entry with the path of each found done file that is older than a file which a page would move.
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

// isStale reports whether a done file belongs to an earlier delivery than the file of an entry.
func (r *Rules) isStale(doneFile *File, e *Entry, indexed map[string]Entry) bool {
	if !r.policy().mayBeLaterDelivery(e, doneFile) {
		return false
	}
	last := indexed[doneFile.Path]
	delivered := last.Synced.isArrival() && !last.Removed && !r.SourceChanged(last.Synced.Source, doneFile.Version)
	// A move has delivered "a", and "a.ok" has stayed at the source, because it is excluded or cannot be
	// removed. The partner then begins to write another "a". The old done file would let the move take that
	// file while it is incomplete. TestDoneFileThatStaysCoversNoLaterFile in package syncactor shows this.
	return delivered || !r.Filter.SelectsPath(doneFile.Path)
}

// modifiedAfter reports whether the times of two files are precise, and show that v is the later one.
func modifiedAfter(v, o *content.Version) bool {
	precise := !o.ModTime.IsZero() && max(v.Precision, o.Precision) <= time.Second
	return precise && v.ModTime.After(o.ModTime) && !v.SameTime(o)
}
