package plan

import (
	"slices"
	"time"

	"godwit/transfer/errcode"
)

// slowPage is how long to wait for a slow listing before starting to copy the files found so far.
const slowPage = 700 * time.Millisecond

// PageIsDue reports whether a partly filled page of the plan has waited long enough for a slow listing, so that its
// files should start copying now. The timeout grows with the number of earlier pages.
func PageIsDue(earlier int64, age time.Duration) bool {
	return age >= slowPage*time.Duration(1+min(earlier, 10))
}

// RootError returns the error that should abort the sync if a top-level folder could not be listed, or nil.
func (p *Page) RootError(stopsRun func(*errcode.Error) bool) *errcode.Error {
	for _, g := range p.FolderErrors {
		missing := !g.AtDestination && p.Next.Listed.Source == 0
		if g.Folder == "" && (missing || stopsRun(g.Err)) {
			return g.Err
		}
	}
	return nil
}

// MustBeApart reports whether the caller must verify that the source and destination are different folders before
// moving the page's files. If they were the same, each file would be mistaken for its own copy and deleted. The checked
// parameter reports whether an earlier run already verified this.
func (p *Page) MustBeApart(checked bool) bool {
	return slices.ContainsFunc(p.Entries, func(e Entry) bool {
		mayMove := e.Action != NoAction || e.Outcome == Unstable || e.Outcome == Adopted
		mayBeItsOwnCopy := !checked || e.Destination != nil
		return mayMove && mayBeItsOwnCopy
	})
}

// PredictRemovals marks the entries whose source files a real run would remove. It is used for dry runs.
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
