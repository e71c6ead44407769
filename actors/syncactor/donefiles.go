package syncactor

import (
	"context"
	"iter"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// withhold holds back the files in a newly planned page that must wait because of done files. A done file is a marker
// whose presence signals that its data files are complete.
func (p *planner) withhold(ctx context.Context, page *plan.Page) error {
	found, err := p.lister.FindDoneFiles(ctx, p.rules.NeededDoneFiles(page))
	if err != nil {
		return err
	}
	if err := p.lister.FailBlockedDoneFiles(ctx, found); err != nil {
		return err
	}
	indexed, err := p.pages.Previewed(ctx, p.index, p.rules.OlderDoneFiles(page, found))
	if err != nil && !pages.IsLost(err) {
		return backend.StoreError(err)
	}
	p.rules.Withhold(page, plan.DoneFiles{Found: found, Indexed: indexed})
	return nil
}

// releasePage replaces preparePage in the stages of a run that copy done files, the markers that signal that data files
// are complete. It schedules the markers in a page that no longer have to wait for their data files, and stores the
// updated page.
func (w *worker) releasePage(ctx context.Context, c *syncs.PreparePage) (syncs.Result, *errcode.Error) {
	entries, failure := w.cfg.FromPages(ctx, func() ([]plan.Entry, error) {
		return w.pages.Get(ctx, c.Ref)
	})
	if failure != nil {
		return nil, failure
	}
	if err := w.releaseDoneFiles(stepContext(ctx, &c.Pass), &c.Pass, c.Index, entries); err != nil {
		return nil, backend.AsError(err)
	}
	var result syncs.PagePrepared
	result.Ref, failure = w.cfg.FromPages(ctx, func() (plan.PageRef, error) {
		return w.pages.Put(ctx, c.Run.Number, entries)
	})
	return result, failure
}

// releaseDoneFiles assigns an action to each done file (completion marker) in entries that no longer has to wait for
// its data files.
func (w *worker) releaseDoneFiles(ctx context.Context, pass *syncs.Pass, index plan.Table, entries []plan.Entry) error {
	if pass.Spec.DoneFile == "" {
		return nil
	}
	rules := pass.Rules()
	step := pass.Run.Step
	if pass.Run.DryRun {
		step = plan.StepCopyDone
	}
	syncer, err := w.cfg.NewSyncer(pass.Spec, rules)
	if err != nil {
		return err
	}
	syncer.Emptied = true
	return retry.Do(ctx, listingPolicy(pass.Spec), func() error {
		release := rules.NewRelease(entries, step)
		if release == nil {
			return nil
		}
		err := release.ReadIndex(w.entriesAfter(ctx, index, release.Span.After))
		if err != nil {
			return err
		}
		source := syncer.Lister().ListSpan(ctx, release.Span)
		if pass.Run.DryRun {
			err = release.Predict(source)
		} else {
			err = release.Compare(source, w.entriesAfter(ctx, pass.Run.Table, release.Span.After))
		}
		if err == nil {
			release.Apply()
		}
		return err
	})
}

// entriesAfter yields a table's pages that contain paths greater than after. It skips lost pages, so their files count
// as not copied.
func (w *worker) entriesAfter(ctx context.Context, table plan.Table, after string) iter.Seq2[[]plan.Entry, error] {
	return func(yield func([]plan.Entry, error) bool) {
		for page, err := range w.pages.Pages(ctx, table, pages.Query{After: after}) {
			switch {
			case pages.IsLost(err):
			case err != nil:
				yield(nil, backend.StoreError(err))
				return
			case !yield(page.Entries, nil):
				return
			}
		}
	}
}
