package plan

import (
	"slices"
	"time"

	"godwit/transfer/errcode"
)

// slowPage is how long to wait for a slow listing before starting to copy the files found so far.
const slowPage = 700 * time.Millisecond

// PageIsDue reports whether a partly filled page of files should be flushed, given its age and the number of earlier pages.
func PageIsDue(earlier int64, age time.Duration) bool {
	return age >= slowPage*time.Duration(1+min(earlier, 10))
}

// RootError returns the listing error that should abort the sync, or nil. An error for the top-level source folder is fatal if no
// files were listed. An error for either top-level folder is fatal if stopsRun returns true for it.
func (p *Page) RootError(stopsRun func(*errcode.Error) bool) *errcode.Error {
	for _, g := range p.FolderErrors {
		missing := !g.AtDestination && p.Next.Listed.Source == 0
		if g.Folder == "" && (missing || stopsRun(g.Err)) {
			return g.Err
		}
	}
	return nil
}

// MustBeApart reports whether a move must first verify that the source and destination are different folders. Otherwise it could
// mistake each file for its own copy and delete it. If they were already checked, the check is repeated only if a path exists on
// both sides.
func (p *Page) MustBeApart(checked bool) bool {
	return slices.ContainsFunc(p.Entries, func(e Entry) bool {
		mayMove := e.Action != NoAction || e.Outcome == Unstable || e.Outcome == Adopted
		return mayMove && (!checked || e.Destination != nil)
	})
}

// PredictRemovals marks the dry-run entries whose sources would be removed.
func (r *Rules) PredictRemovals(entries []Entry) {
	for i := range entries {
		r.policy().predict(r, &entries[i])
	}
}

// Predict counts the entries of a dry run as if their actions had succeeded.
func Predict(entries []Entry, run int64) (counts Counts) {
	for _, e := range entries {
		if e.Action != NoAction {
			e.Action = NoAction
			e.Synced = nil
		}
		counts.Count(&e, run)
	}
	return counts
}

// PageIsFull reports whether a page has reached its entry or size limit.
func PageIsFull(entries, textBytes int) bool { return entries >= PageEntries || textBytes >= pageText }
