package syncactor

import (
	"context"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/transfer/errcode"
)

func (w *worker) renameFolders(ctx context.Context, c *syncs.RenameFolders) (syncs.Result, *errcode.Error) {
	ctx = stepContext(ctx, &c.Pass)
	syncer, err := w.cfg.NewSyncer(c.Spec, c.Rules())
	if err != nil { // the planner reports the error or waits
		return syncs.FoldersRenamed{}, nil
	}
	var renamed syncs.FoldersRenamed
	policy := retry.Soon(c.Spec.Template.Retries, backend.IsTemporary, w.cfg.Random)
	err = retry.Do(ctx, policy, func() (err error) {
		renamed.Count, renamed.Next, err = syncer.RenameFolders(ctx, w.cfg.Guard, c.Run.Renaming)
		return err
	})
	if err != nil {
		return nil, backend.AsError(err)
	}
	return renamed, nil
}
