package pages

import (
	"context"
	"iter"

	"godwit/syncs"
	"godwit/syncs/plan"
)

// Changes is like [Store.Report], but yields only the entries that the run changed, starting after the given path; see
// [plan.Entry.ChangedIn]. While the run is active, it also yields files that are still being written, since the run may
// yet copy them.
func (s *Store) Changes(ctx context.Context, run *syncs.Run, after string, only []plan.Outcome) iter.Seq2[[]plan.Entry, error] {
	active := !run.Status.Ended()
	hasChanges := func(c plan.Counts) bool {
		mayChange := active && c.Done[plan.Unstable].Files > 0
		return c.Changes() > 0 || mayChange
	}
	return s.report(ctx, run, only, Query{After: after, Where: hasChanges}, func(e *plan.Entry) bool {
		if after != "" && e.Path <= after {
			return false
		}
		mayChange := active && e.Outcome == plan.Unstable
		return e.ChangedIn(run.Number) || mayChange
	})
}

// CompactChanges rewrites a past run's changes as pages that belong to a later run. If there are more than limit
// changes, it keeps only the deleted and failed files, up to that limit.
func (s *Store) CompactChanges(ctx context.Context, run int64, past syncs.Run, limit int64) (plan.Table, error) {
	var only []plan.Outcome
	if past.Table.Counts().Changes() > limit {
		only = []plan.Outcome{plan.Deleted, plan.Failed}
	}
	past.FolderErrors = nil
	w := pageWriter{store: s, run: run}
	for entries, err := range s.Changes(ctx, &past, "", only) {
		if err != nil {
			return nil, err
		}
		entries = entries[:min(int64(len(entries)), limit)]
		for _, e := range entries {
			e.Run = 0 // the outcome is final
			if err := w.add(ctx, e); err != nil {
				return nil, err
			}
		}
		limit -= int64(len(entries))
		if limit == 0 {
			break
		}
	}
	err := w.flush(ctx)
	return w.table, err
}

// pageWriter buffers entries and writes them as the pages of a table.
type pageWriter struct {
	store *Store
	run   int64
	table plan.Table
	// entries are the buffered entries, and text is the size of their strings in bytes.
	entries []plan.Entry
	text    int
}

func (w *pageWriter) add(ctx context.Context, e plan.Entry) error {
	w.entries = append(w.entries, e)
	w.text += e.TextSize()
	if !plan.PageIsFull(len(w.entries), w.text) {
		return nil
	}
	return w.flush(ctx)
}

func (w *pageWriter) flush(ctx context.Context) error {
	ref, err := w.store.Put(ctx, w.run, w.entries)
	if err != nil {
		return err
	}
	w.entries = w.entries[:0]
	w.text = 0
	w.table, err = w.store.Append(ctx, w.run, w.table, ref)
	return err
}
