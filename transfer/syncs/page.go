package syncs

import (
	"slices"
	"time"

	"godwit/transfer/errcode"
)

const (
	// slowPage is the time after which a page with work is closed even if it is not full.
	slowPage = 700 * time.Millisecond
	// In a cluster, each of the first smallPages pages is closed after about smallPagePaths paths
	// that need work, so that even a small sync has enough pages for all nodes.
	smallPages     = 64
	smallPagePaths = 100
)

// PageIsDue is the rule for [Input.Due]. The run has a number of earlier pages, and the current page
// has an age and a number of paths since it first had work.
func PageIsDue(earlier int64, paths int, age time.Duration, nodes int) bool {
	// Vary the page lengths. Otherwise the batches of a node, which share its rate, would all end
	// together.
	length := smallPagePaths/2 + int(earlier)*37%smallPagePaths
	if nodes > 1 && paths >= length && earlier < smallPages {
		return true
	}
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

// MustBeApart reports whether a move must check its folders before it executes the page. If an earlier
// run has done so, only a file that both folders have is a reason to check again.
func (p *Page) MustBeApart(checked bool) bool {
	return slices.ContainsFunc(p.Entries, func(e Entry) bool {
		mayMove := e.Action != NoAction || e.Outcome == Unstable || e.Outcome == Adopted
		return mayMove && (!checked || e.Destination != nil)
	})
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
