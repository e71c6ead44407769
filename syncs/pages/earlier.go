package pages

import (
	"context"
	"iter"
	"slices"

	"godwit/syncs"
	"godwit/syncs/plan"
)

// mergeChunk is the number of entries that ReportWithEarlier yields at a time.
const mergeChunk = 1024

// ReportWithEarlier is like [Store.Report] but includes the run's [syncs.EarlierRun]. A path that is unchanged in the
// run, or missing from it, is reported with the earlier run's outcome.
func (s *Store) ReportWithEarlier(ctx context.Context, run *syncs.Run, only []plan.Outcome) iter.Seq2[[]plan.Entry, error] {
	if len(run.Earlier.Table) == 0 {
		return s.Report(ctx, run.Number, run.Table, run.FolderErrors, only)
	}
	wanted := func(o plan.Outcome) bool { return len(only) == 0 || slices.Contains(only, o) }
	var needed []plan.Outcome // a filtered-out outcome still overrides the earlier run's
	for o := plan.New; o <= plan.Unstable; o++ {
		if o != plan.Unchanged || wanted(o) {
			needed = append(needed, o)
		}
	}
	earlier := s.Report(ctx, run.Earlier.Number, run.Earlier.Table, nil, syncs.Carried)
	later := s.Report(ctx, run.Number, run.Table, nil, needed)
	return func(yield func([]plan.Entry, error) bool) {
		for folderErr, err := range s.Report(ctx, run.Number, nil, run.FolderErrors, only) {
			if !yield(folderErr, err) {
				return
			}
		}
		var chunk []plan.Entry
		for e, err := range merge(earlier, later) {
			if err != nil {
				yield(nil, err)
				return
			}
			if wanted(e.Outcome) {
				chunk = append(chunk, e)
			}
			if len(chunk) == mergeChunk {
				if !yield(chunk, nil) {
					return
				}
				chunk = nil
			}
		}
		if len(chunk) > 0 {
			yield(chunk, nil)
		}
	}
}

// merge merges two sorted reports into one entry per path, skipping the earlier report's pending entries. An error ends
// the sequence.
func merge(earlier, later iter.Seq2[[]plan.Entry, error]) iter.Seq2[plan.Entry, error] {
	return func(yield func(plan.Entry, error) bool) {
		nextEarlier, stopEarlier := iter.Pull2(earlier)
		defer stopEarlier()
		nextLater, stopLater := iter.Pull2(later)
		defer stopLater()
		var a, b []plan.Entry // the rest of the current pages; empty at the end of a report
		for {
			var err error
			if len(a) == 0 {
				a, err, _ = nextEarlier()
			}
			if len(b) == 0 && err == nil {
				b, err, _ = nextLater()
			}
			var e plan.Entry
			switch {
			case err != nil:
				yield(e, err)
				return
			case len(a) == 0 && len(b) == 0:
				return
			case len(a) > 0 && a[0].Action != plan.NoAction:
				a = a[1:]
				continue
			case len(b) == 0, len(a) > 0 && a[0].Path < b[0].Path:
				e = a[0]
				a = a[1:]
			case len(a) == 0, b[0].Path < a[0].Path:
				e = b[0]
				b = b[1:]
			default:
				e = b[0]
				if e.Outcome == plan.Unchanged && e.Action == plan.NoAction {
					e = a[0]
					e.Removed = e.Removed || b[0].Removed
				}
				a = a[1:]
				b = b[1:]
			}
			if !yield(e, nil) {
				return
			}
		}
	}
}
