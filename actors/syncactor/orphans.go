package syncactor

import (
	"context"
	"path"

	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/syncid"
)

// A state store rollback can lose the only record that references a partial file, possibly without any node noticing.
// Each run therefore looks for such orphans while listing the destination, and again at the end in the folders that
// hold its large files.

// orphanProblem is logged if an orphaned file may have been left behind.
const orphanProblem = "failed to remove orphaned partial files"

// removesOrphans reports whether a run looks for orphaned partial files.
func (w *worker) removesOrphans(spec *plan.Spec, run *syncs.Run) bool {
	return w.cfg.MayRollBack && !run.DryRun && spec.Template.Destination.Scheme().IsLocal()
}

// orphanRemover returns a function that removes a partial file if it is an orphan of this sync.
func (w *worker) orphanRemover(ctx context.Context, syncer *syncio.Syncer) func(syncio.Partial) {
	return func(p syncio.Partial) {
		if !w.isOrphan(ctx, p) || w.cfg.Guard(ctx) != nil {
			return
		}
		if err := syncer.RemovePartial(ctx, p); err != nil {
			w.warn(ctx, orphanProblem, backend.AsError(err))
		}
	}
}

// isOrphan reports whether a partial file belongs to one of this sync's transfers that has no record. This is safe
// because a record is created before its partial file, and a later transfer with the same ID uses a different file.
func (w *worker) isOrphan(ctx context.Context, p syncio.Partial) bool {
	id, own := syncid.Marked(w.cfg.ClusterID, w.name, p.Path, p.Mark)
	if !own {
		return false
	}
	_, err := w.cfg.Records.Read(ctx, id)
	return err != nil && err.Code == errcode.NotFound
}

// removeOrphans removes orphaned partial files from the folders in which a finished run may have had transfers.
func (w *worker) removeOrphans(ctx context.Context, spec *plan.Spec, run *syncs.Run) error {
	if !w.removesOrphans(spec, run) {
		return nil
	}
	folders, err := w.foldersOfTransfers(ctx, run)
	if err != nil || len(folders) == 0 {
		return err
	}
	syncer, err := w.cfg.NewSyncer(spec, spec.Rules(run.Number, run.Started))
	if err != nil {
		return err
	}
	for folder := range folders {
		if err := syncer.ListPartials(ctx, folder, w.orphanRemover(ctx, syncer)); err != nil {
			return err
		}
	}
	return nil
}

func (w *worker) foldersOfTransfers(ctx context.Context, run *syncs.Run) (map[string]bool, error) {
	folders := map[string]bool{}
	for page, err := range w.pages.Pages(ctx, run.Table, pages.Query{Where: mayHaveTransfers}) {
		if err != nil {
			return nil, err
		}
		for i := range page.Entries {
			var counts plan.Counts
			counts.Count(&page.Entries[i], run.Number)
			if mayHaveTransfers(counts) {
				folder, _ := path.Split(page.Entries[i].Path)
				folders[folder] = true
			}
		}
	}
	return folders, nil
}

// mayHaveTransfers reports whether a run may have tried to copy a file large enough to need its own transfer.
func mayHaveTransfers(c plan.Counts) bool {
	tried := c.Pending.Bytes
	for _, outcome := range []plan.Outcome{plan.New, plan.Changed, plan.Failed, plan.Unstable, plan.Vanished} {
		tried += c.Done[outcome].Bytes
	}
	return tried > plan.LargeFile
}
