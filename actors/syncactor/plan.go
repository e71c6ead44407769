package syncactor

import (
	"cmp"
	"context"
	"time"

	"godwit/actors/batchactor"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// previewConnections is the number of files that a dry run compares concurrently. It is low because a dry run holds no
// slot.
const previewConnections = 8

// maxPageDelay is the maximum backoff when a listing retries a page.
const maxPageDelay = 30 * time.Second

// lister returns the Lister for planning. It uses the last run's index to split large buckets into ranges.
func (w *worker) lister(syncer *syncio.Syncer, c *syncs.StartPlan, report func(any)) *syncio.Lister {
	lister := syncer.Lister()
	lister.SplitPoints = w.pages.SplitPoints(c.Index)
	lister.Retry = listingPolicy(c.Spec)
	lister.Retry.Waiting = func(cause error, _ time.Duration) {
		report(syncs.PlanDelayed{Plan: c.Plan, Err: backend.AsError(cause)})
	}
	return lister
}

func listingPolicy(spec *plan.Spec) retry.Policy {
	return retry.Policy{
		Retries:   spec.Template.Retries,
		Retryable: retry.IsTemporary,
		Backoff:   retry.Jitter(time.Second, maxPageDelay),
	}
}

// plan plans a run starting at its cursor, and reports each page once it is stored. It returns nil only if the plan is
// complete.
func (w *worker) plan(ctx context.Context, c *syncs.StartPlan, report func(any)) *errcode.Error {
	ctx = stepContext(ctx, &c.Pass)
	rules := c.Rules()
	rules.Extras = c.Extras
	after := c.Run.Cursor.After
	syncer, err := w.cfg.NewSyncer(c.Spec, rules)
	if err != nil {
		return backend.AsError(err)
	}
	syncer.Emptied = c.Emptied
	if after == "" && !c.Apart { // a move in progress already passed this check
		if err := syncer.CheckSourceLink(ctx); err != nil {
			return backend.AsError(err)
		}
	}
	if after == "" {
		if err := checkEnds(ctx, syncer, c.Index); err != nil {
			return err
		}
	}
	progress := syncs.PagePlanned{Plan: c.Plan, Table: c.Run.Table}
	lost := func(err error) {
		progress.IndexLost = true
		rules.Extras = plan.ExtrasUnknown
		w.warn(ctx, "file index page is missing; its files will be compared from scratch", backend.StoreError(err))
	}
	pageBegan := time.Now()
	input := plan.Input{
		Hidden:    syncer.Lister().HidesSource,
		HasFolder: syncer.Lister().SourceFolders(ctx),
		From:      c.Run.Cursor,
		Due:       func() bool { return plan.PageIsDue(progress.Table.Len(), time.Since(pageBegan)) },
	}
	p := &planner{pages: w.pages, lister: w.lister(syncer, c, report), rules: rules, index: c.Index, input: input, lost: lost}
	if w.removesOrphans(c.Spec, &c.Run) {
		p.lister.FoundPartial = w.orphanRemover(ctx, syncer)
	}
	planned := p.all(ctx, c.First)
	if c.Run.Partial {
		planned = p.named(ctx, c.Run.Files)
	}
	if !c.Run.DryRun {
		planned = w.withVariants(ctx, planned)
	}
	if !c.Run.DryRun && !c.Spec.HasRunLimit() { // with a run limit, batches run one at a time
		planned = plan.Split(planned, w.cfg.Nodes(), time.Now)
	}
	for page, err := range planned {
		if ctx.Err() != nil { // the listings are incomplete
			break
		}
		if err != nil {
			return backend.AsError(err)
		}
		if err := page.RootError(filetree.StopsRun); err != nil {
			return err
		}
		if c.Run.DryRun {
			if err := w.releaseDoneFiles(ctx, &c.Pass, c.Index, page.Entries); err != nil {
				return backend.AsError(err)
			}
			if err := w.compare(ctx, syncer, &c.Spec.Template, page.Entries); err != nil {
				return err
			}
			rules.PredictRemovals(page.Entries)
			progress.Predicted = plan.Predict(page.Entries, c.Run.Number)
		} else if !rules.RemoveSource {
			if err := syncer.Overlap().CheckPage(ctx, w.cfg.Guard, page.Entries); err != nil {
				return backend.AsError(err)
			}
		} else if !progress.Apart && page.MustBeApart(c.Apart) {
			syncer.Overlap().Probe.SharesNames = page.MustBeApart(true)
			if err := syncer.Overlap().CheckApart(ctx, w.cfg.Guard); err != nil {
				return backend.AsError(err)
			}
			progress.Apart = true
		}
		shorter := progress.Table
		failure := w.cfg.UsePages(ctx, func() (err error) {
			if page.Kept != nil {
				progress.Table, err = w.pages.Append(ctx, c.Run.Number, shorter, *page.Kept)
			} else {
				progress.Table, err = w.addPages(ctx, c.Run.Number, shorter, page.Parts()...)
			}
			return err
		})
		if failure != nil {
			return failure
		}
		progress.Cursor = page.Next
		progress.Cursor.Findings.LeftProbe = cmp.Or(syncer.Overlap().Probe.Left, page.Next.Findings.LeftProbe)
		progress.FolderErrors = page.FolderErrors
		report(progress)
		pageBegan = time.Now()
	}
	if ctx.Err() != nil {
		return backend.AsError(context.Cause(ctx))
	}
	return nil
}

// checkEnds returns an error if the destination appears to be unmounted, or if none of the declared checksums applies
// to a source file.
func checkEnds(ctx context.Context, syncer *syncio.Syncer, index plan.Table) *errcode.Error {
	if index.Counts().HasFiles() {
		if err := syncer.CheckDestination(ctx); err != nil {
			return err
		}
	}
	return syncer.CheckChecksums(ctx)
}

// compare compares a dry run's files as a real run would, with the same rate limits.
func (w *worker) compare(
	ctx context.Context, syncer *syncio.Syncer, t *request.Spec, entries []plan.Entry,
) *errcode.Error {
	limit := batchactor.NewRunLimit(t, w.cfg.Links.Now)
	path := w.cfg.Links.Path(t.Server().Host(), t)
	hooks := syncio.Hooks{Concurrency: min(syncer.Concurrency(), previewConnections)}
	hooks.Transferred = func(ctx context.Context, n int) error {
		return cmp.Or(limit.Wait(ctx, n), path.Wait(ctx, n))
	}
	if err := syncer.Preview(ctx, entries, hooks); err != nil {
		panics.Raise(err)
		return backend.AsError(err)
	}
	return nil
}
