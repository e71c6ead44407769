package plan

import (
	"slices"
	"time"

	"godwit/transfer/errcode"
)

// slowPage is the time after which a page with work is closed even if it is not full.
const slowPage = 700 * time.Millisecond

// PageIsDue is the rule for [Input.Due]. The run has a number of earlier pages, and the current page
// has an age.
func PageIsDue(earlier int64, age time.Duration) bool {
	return age >= slowPage*time.Duration(1+min(earlier, 10))
}

// RootError returns the folder error that ends the plan, or nil. That is an error at the root of a
// source of which nothing was listed, or at either root with an error for which stopsRun is true.
func (p *Page) RootError(stopsRun func(*errcode.Error) bool) *errcode.Error {
	for _, g := range p.FolderErrors {
		missing := !g.AtDestination && p.Next.Listed.Source == 0
		if g.Folder == "" && (missing || stopsRun(g.Err)) {
			return g.Err
		}
	}
	return nil
}

// MustBeApart reports whether a move must check, before it executes the page, that source and destination are
// not two names for one folder. The move would otherwise take each file for its own copy. The argument checked
// means that an earlier run has made the check; only a path that both ends have is then a reason to repeat it.
func (p *Page) MustBeApart(checked bool) bool {
	return slices.ContainsFunc(p.Entries, func(e Entry) bool {
		mayMove := e.Action != NoAction || e.Outcome == Unstable || e.Outcome == Adopted
		return mayMove && (!checked || e.Destination != nil)
	})
}

// PredictRemovals marks the entries of a dry run whose sources a run would remove.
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

// PageIsFull reports whether entries are enough for a page.
func PageIsFull(entries, textBytes int) bool { return entries >= PageEntries || textBytes >= pageText }
