package syncactor

import (
	"context"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

func (w *worker) renameFolders(ctx context.Context, c *syncs.RenameFolders) (syncs.Result, *errcode.Error) {
	ctx = stepContext(ctx, &c.Pass)
	syncer, err := w.cfg.NewSyncer(c.Spec, c.Rules())
	if err != nil { // the planner reports it, or waits
		return syncs.FoldersRenamed{}, nil
	}
	for failures := 1; ; failures++ {
		count, next, err := syncer.RenameFolders(ctx, w.cfg.Guard, c.Run.Renaming)
		if err == nil {
			return syncs.FoldersRenamed{Count: count, Next: next}, nil
		}
		failure := backend.AsError(err)
		if !errcode.Retry(failure.Code.Class(), failures, c.Spec.Template.Retries) || retry.Wait(ctx, failures, w.cfg.Random) != nil {
			return nil, failure
		}
	}
}
