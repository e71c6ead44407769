package syncactor

import (
	"context"
	"iter"
	"slices"

	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
)

// planner feeds [plan.Pages] with listings and the index.
type planner struct {
	pages  *pages.Store
	lister *syncio.Lister
	rules  *plan.Rules
	index  plan.Table
	// input holds the planning parameters common to all pages; the file listings are filled in for each page. Its
	// cursor advances as pages are yielded.
	input plan.Input
	// lost is called for each lost index page.
	lost func(error)
}

type yieldPage = func(*plan.Page, error) bool

// all yields the plan, one page at a time, for a run that lists the entire source. See [syncs.StartPlan] for the
// meaning of first.
func (p *planner) all(ctx context.Context, first bool) iter.Seq2[*plan.Page, error] {
	return func(yield yieldPage) {
		p.lister.Folders = p.rules.EmptyDirs && !p.rules.DeliversOnce()
		p.merge(ctx, p.lister.ListSource(ctx, p.input.From.After), p.index, func(page *plan.Page, err error) bool {
			// Listings do not include the source folder itself. A move leaves emptied folders behind, which later runs must
			// not deliver again.
			isEmpty := err == nil && page.Next.Paths == 0 && len(page.FolderErrors) == 0
			omitsFolders := err == nil && !p.lister.Folders
			mayLackFolders := isEmpty || omitsFolders
			if first && p.rules.EmptyDirs && mayLackFolders {
				page.Next.Findings.FoldersDiffer = true
			}
			return yield(page, err)
		})
	}
}

// named yields the pages for a run that covers only the given sorted paths. It reads only the index pages that need to
// change.
func (p *planner) named(ctx context.Context, paths []string) iter.Seq2[*plan.Page, error] {
	return func(yield yieldPage) {
		if p.rules.DoneFile != "" {
			var err error
			if paths, err = p.lister.WithDeliveries(ctx, paths); err != nil {
				yield(nil, err)
				return
			}
		}
		start := p.input.From.After
		_, rest := splitAfter(paths, start)
		for ref, err := range p.pages.Refs(ctx, p.index, pages.Query{After: start}) {
			var own []string
			own, rest = splitAfter(rest, ref.Last)
			if ref.Last == p.index.Last() {
				own = slices.Concat(own, rest)
				rest = nil
			}
			mayBeBegun := start != "" && start == p.input.From.After
			if err != nil || len(own) > 0 || ref.Counts.Removed > 0 || mayBeBegun { // merge hits the same error and handles it
				if !p.merge(ctx, p.lister.NamedSource(ctx, own), plan.Table{ref}, yield) {
					return
				}
				continue
			}
			p.input.From.After = ref.Last
			if !yield(&plan.Page{Kept: new(ref.Untouched()), Next: p.input.From}, nil) {
				return
			}
		}
		p.merge(ctx, p.lister.NamedSource(ctx, rest), nil, yield)
	}
}

// splitAfter splits sorted paths into those up to and including last, and the rest.
func splitAfter(paths []string, last string) (through, after []string) {
	i, found := slices.BinarySearch(paths, last)
	if found {
		i++
	}
	return paths[:i], paths[i:]
}

// merge yields the pages that result from merging source files with part of the index. It reports whether to continue.
func (p *planner) merge(ctx context.Context, source iter.Seq[plan.File], index plan.Table, yield yieldPage) bool {
	input := p.input
	input.Index = p.pages.Index(ctx, index, input.From.After, p.lost)
	if p.rules.LooksUp() {
		var stop func()
		input.Source, input.Destination, stop = p.lister.LookUp(ctx, source)
		defer stop()
	} else {
		input.Source = source
		input.Destination = p.lister.ListDestination(ctx, input.From.After)
	}
	for page, err := range plan.Pages(p.rules, input) {
		if err == nil && p.rules.DoneFile != "" {
			err = p.withhold(ctx, page)
		}
		if !yield(page, err) || err != nil {
			return false
		}
		p.input.From = page.Next
	}
	return true
}
