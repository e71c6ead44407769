package syncactor

import (
	"cmp"
	"context"
	"slices"

	"godwit/actors/internal/base/entity"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// tryPages is like UsePages, but only logs a failure.
func (w *worker) tryPages(ctx context.Context, problem string, use func() error) {
	w.warn(ctx, problem, w.cfg.UsePages(ctx, use))
}

func (w *worker) readRefs(ctx context.Context, c *syncs.ReadRefs) (syncs.Result, *errcode.Error) {
	refs, err := w.cfg.FromPages(ctx, func() (refs []plan.PageRef, _ error) {
		for ref, err := range w.pages.Refs(ctx, c.Table, pages.Query{After: c.After}) {
			if err != nil {
				return nil, err
			}
			refs = append(refs, ref)
			if len(refs) == c.Limit {
				break
			}
		}
		return refs, nil
	})
	return syncs.RefsRead{Refs: refs}, err
}

func (w *worker) preparePage(ctx context.Context, c *syncs.PreparePage) (syncs.Result, *errcode.Error) {
	if c.Run.Step == plan.StepCopyDone || c.Run.Step == plan.StepRemoveDone {
		return w.releasePage(ctx, c)
	}
	ref := c.Ref
	err := w.cfg.UsePages(ctx, func() error {
		entries, err := w.pages.Get(ctx, c.Ref)
		if err == nil && c.Rules().PrepareStep(entries, c.Run.Step) {
			ref, err = w.pages.Put(ctx, c.Run.Number, entries)
		}
		return err
	})
	return syncs.PagePrepared{Ref: ref}, err
}

func (w *worker) appendPages(ctx context.Context, c *syncs.AppendPages) (syncs.Result, *errcode.Error) {
	table, err := w.cfg.FromPages(ctx, func() (plan.Table, error) {
		return w.pages.Append(ctx, c.Run, c.Table, c.Refs...)
	})
	return syncs.PagesAppended{Table: table}, err
}

// addPages stores pages, and appends them to a table.
func (w *worker) addPages(
	ctx context.Context, run int64, table plan.Table, entries ...[]plan.Entry,
) (plan.Table, error) {
	refs := make([]plan.PageRef, len(entries))
	errs := make([]error, len(entries))
	panics.ForEach(ctx, entity.ParallelRequests, entries, func(i int, page []plan.Entry) {
		refs[i], errs[i] = w.pages.Put(ctx, run, page)
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	return w.pages.Append(ctx, run, table, refs...)
}

func (w *worker) copyPreview(ctx context.Context, c *syncs.CopyPreview) (syncs.Result, *errcode.Error) {
	from := pages.Open(w.cfg.Pages, pages.Prefix(c.From.Of, c.From.Created))
	losses, err := w.cfg.FromPages(ctx, func() (plan.Table, error) {
		return w.pages.CopyLosses(ctx, c.Run, from, c.From.Table)
	})
	if err != nil && err.Code == errcode.StoreCorrupt {
		err = syncs.PreviewGone(c.From.Of)
	}
	return syncs.PreviewCopied{Table: losses}, err
}

func (w *worker) compactReport(ctx context.Context, c *syncs.CompactReport) (result syncs.ReportCompacted) {
	w.tryPages(ctx, "report of a previous run is missing", func() (err error) {
		result.Table, err = w.pages.CompactChanges(ctx, c.Run, c.Past, syncs.MaxRunChanges)
		return err
	})
	return result
}

func (w *worker) completeIndex(ctx context.Context, c *syncs.CompleteIndex) (syncs.Result, *errcode.Error) {
	index, err := w.cfg.FromPages(ctx, func() (plan.Table, error) {
		var rest []plan.PageRef
		for ref, err := range w.pages.Refs(ctx, c.Index, pages.Query{After: c.After}) {
			if err == nil && len(rest) == 0 && c.After != "" {
				ref, err = w.cutPage(ctx, c.Run, ref, c.After)
			}
			if err != nil {
				return nil, err
			}
			rest = append(rest, ref)
		}
		return w.pages.Append(ctx, c.Run, c.Table, rest...)
	})
	return syncs.IndexCompleted{Index: index}, err
}

// cutPage stores a copy of the page ref without the entries up to and including the path after, and returns a reference
// to the copy.
func (w *worker) cutPage(ctx context.Context, run int64, ref plan.PageRef, after string) (plan.PageRef, error) {
	entries, err := w.pages.Get(ctx, ref)
	if err != nil {
		return ref, err
	}
	entries = slices.DeleteFunc(entries, func(e plan.Entry) bool { return e.Path <= after })
	return w.pages.Put(ctx, run, entries)
}

// rewriteIndex rebuilds the file index from the index of the sync's previous source. Unreadable parts of the old index
// are skipped, so the files listed there are no longer tracked.
func (w *worker) rewriteIndex(ctx context.Context, c *syncs.RewriteIndex) (result syncs.IndexRewritten) {
	const problem = "file index of the previous source is incomplete"
	lost := func(err error) { w.warn(ctx, problem, backend.StoreError(err)) }
	from := pages.Open(w.cfg.Pages, pages.Prefix(c.Of, c.Created))
	w.tryPages(ctx, problem, func() error {
		result = syncs.IndexRewritten{}
		for entries, err := range from.Index(ctx, c.Index, "", lost) {
			if err != nil {
				return err
			}
			own := c.Trust.Apply(entries)
			longer, err := w.addPages(ctx, c.Run, result.Index, own)
			if err != nil {
				return err
			}
			result.Index = longer
			result.Files += int64(len(own))
		}
		return nil
	})
	return result
}
