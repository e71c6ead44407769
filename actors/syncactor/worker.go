package syncactor

import (
	"context"
	"log/slog"
	"time"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/copying/tracing"
	"godwit/internal/retry"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/syncid"
)

// worker performs the I/O for one long-running operation of a sync, outside the actor. Calls are executed one at a
// time, while the planner runs concurrently.
type worker struct {
	// ctx is canceled when the activity finishes.
	ctx    context.Context
	cancel context.CancelFunc

	cfg *Config
	// name is the sync's name, and prefix is the key prefix for its pages.
	name, prefix string
	pages        *pages.Store
	spans        tracing.Runs
	flush        owner.Flush
	checkpointed lastCheckpoint
	// confirmMounts returns an error if a disk was unmounted since checkMounts.
	confirmMounts func(context.Context) *errcode.Error
	destination   syncio.FolderWatch
}

func newWorker(ctx context.Context, cfg *Config, name string, created time.Time) *worker {
	w := &worker{cfg: cfg, name: name, prefix: pages.Prefix(name, created)}
	w.ctx, w.cancel = context.WithCancel(ctx)
	w.pages = pages.Open(cfg.Pages, w.prefix)
	w.spans = tracing.Runs{Tracer: cfg.Tracer, Node: cfg.Self.Node, Sync: name, Created: created}
	return w
}

// execute executes a call and returns its result. It passes intermediate events to report.
func (w *worker) execute(ctx context.Context, call syncs.Call, report func(any)) syncs.Result {
	var result syncs.Result = syncs.CallEnded{}
	var err *errcode.Error
	switch c := call.(type) {
	case syncs.PinSource:
		result, err = w.pinSource(ctx, &c.Pass)
	case syncs.CheckMounts:
		result, err = w.checkMounts(ctx, &c)
	case syncs.ConfirmMounts:
		result, err = w.confirmEnds(ctx, &c)
	case syncs.RenameFolders:
		result, err = w.renameFolders(ctx, &c)
	case syncs.FinishFolders:
		result = w.finishFolders(ctx, &c, report)
	case syncs.FindFailures:
		failures, _ := w.pages.Failures(ctx, c.Run, c.Table, c.FolderErrors) // without a report, the run is marked incomplete
		result = syncs.FailuresFound{Failures: failures}
	case syncs.PollBatches:
		result = w.pollBatches(ctx, &c)
	case syncs.PauseBatches:
		w.cfg.tellBatches(ctx, c.IDs, message.OpPause)
	case syncs.ReadRefs:
		result, err = w.readRefs(ctx, &c)
	case syncs.PreparePage:
		result, err = w.preparePage(ctx, &c)
	case syncs.AppendPages:
		result, err = w.appendPages(ctx, &c)
	case syncs.CheckEvents:
		result = w.checkEvents(ctx, &c)
	case syncs.TryEvents:
		result = w.tryEvents(ctx, &c)
	case syncs.FindEventEnd:
		result, err = w.findEventEnd(ctx, &c)
	case syncs.ConfirmArrivals:
		result, err = w.confirmArrivals(ctx, &c)
	case syncs.Announce:
		result = syncs.Announced{Events: w.announce(ctx, c.Arrivals, c.Table)}
	case syncs.CopyPreview:
		result, err = w.copyPreview(ctx, &c)
	case syncs.CompactReport:
		result = w.compactReport(ctx, &c)
	case syncs.CompleteIndex:
		result, err = w.completeIndex(ctx, &c)
	case syncs.RewriteIndex:
		if c.RemoveTransfers {
			w.removeTransfers(ctx)
		}
		result = w.rewriteIndex(ctx, &c)
	case syncs.RemovePreviews:
		w.tryPages(ctx, "failed to remove old sync pages", func() error { return w.pages.RemoveBetween(ctx, c.After, c.Before) })
	case syncs.RemovePredecessor:
		w.removeSync(ctx, c.Name)
	case syncs.WrapUp:
		w.wrapUp(ctx, &c)
	case syncs.Purge:
		if c.Ended != nil {
			w.reportEnd(ctx, c.Ended)
		}
		w.cfg.tellBatches(ctx, c.Batches, message.OpDelete)
		w.removeTransfers(ctx)
		w.tryPages(ctx, "failed to remove sync pages", func() error { return w.pages.Remove(ctx) })
	}
	if err != nil {
		return syncs.CallFailed{Err: err}
	}
	return result
}

func (w *worker) wrapUp(ctx context.Context, c *syncs.WrapUp) {
	cause := w.reportEnd(ctx, &c.Ended)
	if c.Idle {
		return
	}
	w.cfg.tellBatches(ctx, c.Batches, message.OpDelete)
	// Create the tasks first. Removing the transfers can block on their server, and a sync that replaces this one may
	// delete it in the meantime.
	w.createTasks(ctx, c.Tasks...)
	w.createTasks(ctx, c.Notices.Tasks(cause)...)
	if c.RemoveTransfers {
		w.removeTransfers(ctx)
	}
	if c.Arrivals != nil {
		w.announce(ctx, c.Arrivals, c.Ended.Run.Table)
	}
	if err := w.removeOrphans(ctx, c.Spec, &c.Ended.Run); err != nil {
		w.warn(ctx, orphanProblem, backend.AsError(err))
	}
	w.detectRollback(ctx) // a rolled-back record would need the pages swept below
	w.tryPages(ctx, "failed to remove old sync pages", func() error { return w.pages.Sweep(ctx, c.Through, c.Keep...) })
}

func (w *worker) removeTransfers(ctx context.Context) {
	w.cfg.Transfers.RemoveAll(ctx, syncid.Prefix(w.name))
}

// removeSync deletes another sync, retrying while it is unreachable.
func (w *worker) removeSync(ctx context.Context, name string) {
	for {
		err := entity.Ask(ctx, w.cfg.Cluster, syncAt(name), message.OpDelete, &recordpb.SyncCall{}, nil)
		if err == nil || errcode.Has(err, errcode.SyncNotFound) {
			return
		}
		failure := backend.AsError(err)
		if !failure.Code.Retryable() || retry.Sleep(ctx, entity.RetryInterval) != nil {
			w.warn(ctx, "failed to remove the sync for the previous source", failure)
			return
		}
	}
}

func (w *worker) warn(ctx context.Context, problem string, err *errcode.Error) {
	w.cfg.warn(ctx, w.name, problem, err)
}

// warn logs a problem with a sync, unless err is nil or ctx is done.
func (c *Config) warn(ctx context.Context, sync, problem string, err *errcode.Error) {
	if err != nil && ctx.Err() == nil {
		c.Logger.WarnContext(ctx, "sync error",
			slog.String("sync", sync), slog.String("problem", problem), slog.Any("error", err))
	}
}
