package syncactor

import (
	"context"
	"iter"
	"strings"

	"godwit/actors/internal/copying/ends"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// stepContext returns the context for requests to a sync's source and destination. Credentials that a server has
// rejected are normally not sent again, but this context allows another try if the rejection happened before the run's
// current stage began.
func stepContext(ctx context.Context, pass *syncs.Pass) context.Context {
	return backend.Retried(ctx, pass.Began)
}

func (w *worker) pinSource(ctx context.Context, pass *syncs.Pass) (syncs.Result, *errcode.Error) {
	ctx = stepContext(ctx, pass)
	t := &pass.Spec.Template
	at := backend.LocationOf(t, t.Source)
	source, _ := w.cfg.Stores.BackendsOf(t).Resolve(at) // the listing reports the error
	pinner, ok := source.(backend.Pinner)
	if !ok {
		return syncs.SourcePinned{}, nil
	}
	policy := retry.Soon(t.Retries, backend.IsTemporary, w.cfg.Random)
	url, err := retry.Get(ctx, policy, func() (string, error) { return pinner.Pin(ctx, at) })
	if err != nil {
		return nil, backend.AsError(err)
	}
	return syncs.SourcePinned{Source: url}, nil
}

// findDisks returns the disks that currently hold a sync's local folders.
func findDisks(stores ends.Stores, spec *plan.Spec) request.Disks {
	return stores.FindDisks(&spec.Template, spec.Template.Destination.Path())
}

func (w *worker) checkMounts(ctx context.Context, c *syncs.CheckMounts) (syncs.Result, *errcode.Error) {
	remotes, failure := w.awaitRemotes(ctx, c.Spec)
	if failure != nil {
		return nil, failure
	}
	syncer, err := w.cfg.NewSyncer(c.Spec, c.Rules())
	if err != nil { // the planner and the batches report the error or wait
		w.confirmMounts = func(context.Context) *errcode.Error { return nil }
		return syncs.MountsChecked{Mounts: c.Run.Mounts, Disks: findDisks(w.cfg.Stores, c.Spec), Remotes: remotes}, nil
	}
	syncer.Mounts().AwaitRoots(ctx)
	sample := func(folder string) []plan.Entry { return sampleIndex(ctx, w.pages, c.Index, folder) }
	known, folderErrs, failure := syncer.Mounts().Check(c.Run.Mounts, sample)
	mounted := syncer.Mounts().Points()
	w.confirmMounts = func(ctx context.Context) *errcode.Error {
		syncer.Mounts().AwaitRoots(ctx)
		return syncer.Mounts().CheckStillMounted(mounted)
	}
	if !c.Run.DryRun && !w.destination.MayBeReplaced() { // also detect a change between two steps
		w.destination = syncer.WatchDestination()
	}
	return syncs.MountsChecked{Mounts: known, Disks: findDisks(w.cfg.Stores, c.Spec), FolderErrors: folderErrs, Remotes: remotes}, failure
}

func (w *worker) confirmEnds(ctx context.Context, c *syncs.ConfirmMounts) (syncs.Result, *errcode.Error) {
	if err := w.confirmMounts(ctx); err != nil {
		return nil, err
	}
	if err := w.confirmDestination(ctx, c.Done); err != nil {
		return nil, err
	}
	remotes, err := w.awaitRemotes(ctx, c.Spec)
	return syncs.MountsConfirmed{Remotes: remotes}, err
}

// confirmDestination guards against the destination folder being replaced during a run. If it may have been,
// confirmDestination returns an error unless all files copied so far are still there.
func (w *worker) confirmDestination(ctx context.Context, done plan.Table) *errcode.Error {
	if !w.destination.MayBeReplaced() {
		return nil
	}
	for page, err := range w.pages.Pages(ctx, done, pages.Query{}) {
		if err != nil {
			return backend.StoreError(err)
		}
		if err := w.destination.CheckCopies(page.Entries); err != nil {
			return err
		}
	}
	return nil
}

// sampleSize is the number of files sampled to check that a folder still has its content.
const sampleSize = 100

// sampleIndex returns up to sampleSize synced files under folder from the index. It stops early if part of the index is
// unreadable.
func sampleIndex(ctx context.Context, store *pages.Store, index plan.Table, folder string) (sample []plan.Entry) {
	for page, err := range store.Pages(ctx, index, pages.Query{After: folder}) {
		if err != nil {
			break
		}
		for _, e := range page.Entries {
			below := strings.HasPrefix(e.Path, folder)
			pastFolder := !below && e.Path > folder
			if len(sample) == sampleSize || pastFolder {
				return sample
			}
			if below && e.Synced != nil {
				sample = append(sample, e)
			}
		}
	}
	return sample
}

func (w *worker) finishFolders(ctx context.Context, c *syncs.FinishFolders, report func(any)) syncs.FoldersFinished {
	syncer, err := w.cfg.NewSyncer(c.Spec, c.Rules())
	if err != nil {
		return syncs.FoldersFinished{FolderErrors: []plan.FolderError{{AtDestination: true, Err: backend.AsError(err)}}}
	}
	syncer.Mounts().AwaitRoots(ctx)
	syncer.Emptied = true
	folders := syncer.Folders(w.cfg.Guard)
	folders.Waiting = func(_ string, err *errcode.Error) { report(syncs.FoldersDelayed{Err: err}) }
	var copied iter.Seq[string]
	if c.Prune {
		copied = w.pathsOf(ctx, c.Done, func(c plan.Counts) bool { return c.Done[plan.Ignored].Files > 0 }, (*plan.Entry).IsFolder)
	}
	var folderErrs []plan.FolderError
	if c.Spec.CopiesFolders(&c.Run.Cursor.Findings) {
		folderErrs = folders.Copy(ctx, copied)
	}
	folderErrs = append(folderErrs, folders.Finish(ctx)...)
	finished := syncs.FoldersFinished{FolderErrors: folderErrs}
	if len(folderErrs) == 0 {
		finished.Dropped = folders.Dropped(ctx)
		removed := w.pathsOf(ctx, c.Done, func(c plan.Counts) bool { return c.Removed > 0 }, func(e *plan.Entry) bool { return e.Removed })
		finished.FolderErrors = folders.RemoveSource(ctx, removed)
	}
	return finished
}

// pathsOf yields the paths of the selected entries in the pages for which where returns true. It skips unreadable pages.
func (w *worker) pathsOf(ctx context.Context, table plan.Table, where func(plan.Counts) bool, selects func(*plan.Entry) bool) iter.Seq[string] {
	return func(yield func(string) bool) {
		for page, err := range w.pages.Pages(ctx, table, pages.Query{Where: where}) {
			if err != nil { // harmless: the page's folders are just not removed
				continue
			}
			for _, e := range page.Entries {
				if selects(&e) && !yield(e.Path) {
					return
				}
			}
		}
	}
}
