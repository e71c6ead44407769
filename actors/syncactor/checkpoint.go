package syncactor

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/sharding/rollback"
	"godwit/storage"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// checkpoint is a [rollback.Checkpoint] whose file list pages have not been loaded yet.
type checkpoint struct {
	rollback.Checkpoint
	refs plan.Table
}

// lastCheckpoint describes the most recent checkpoint that a worker saved. The actor may access it only while the
// worker has no call in flight.
type lastCheckpoint struct {
	// step is the stage that the run was in when the checkpoint was taken. planned is the number of plan pages that
	// existed at that time.
	step     plan.Step
	planned  int64
	tooLarge bool
	pages    pages.Backup
}

// covers reports whether the last checkpoint is still good enough for run, so that no new one is needed. It is if the
// run is at the same stage and either has planned no more files or is too large to checkpoint.
func (c *lastCheckpoint) covers(run *syncs.Run) bool {
	needsNoUpdate := c.planned == run.Table.Len() || c.tooLarge
	return c.step == run.Step && needsNoUpdate
}

// cachedPages serves pages from a backup, and reads only the missing ones from the store.
type cachedPages struct {
	pages.Objects
	cache pages.Backup
}

func (p cachedPages) Get(ctx context.Context, key string) (storage.Record, error) {
	if body := p.cache[key]; body != nil {
		return storage.Record{Key: key, Body: body}, nil
	}
	return p.Objects.Get(ctx, key)
}

// needsCheckpoint reports whether call creates notification events, or starts copying or removing files that those
// events must list. Such a call needs a checkpoint, because once a copied source file is gone, the sync's plan is the
// only record of the copy.
func (w *worker) needsCheckpoint(call syncs.Call) bool {
	switch c := call.(type) {
	case syncs.PollBatches:
		creates := slices.ContainsFunc(c.Requests, func(r syncs.BatchRequest) bool { return r.Op == syncs.CreateBatch })
		return creates && c.Pass.Spec.DeliversOnce() && c.Pass.Spec.Task != nil && !w.checkpointed.covers(&c.Pass.Run)
	case syncs.Announce:
		return true
	case syncs.WrapUp:
		return c.Arrivals != nil
	}
	return false
}

// checkpointFor returns the checkpoint to save before executing call, or nil if none is needed.
func (a *syncActor) checkpointFor(call syncs.Call) *checkpoint {
	if a.cfg.Checkpoints == nil || !a.worker.needsCheckpoint(call) {
		return nil
	}
	run := a.sync.Last()
	a.worker.checkpointed = lastCheckpoint{step: run.Step, planned: run.Table.Len(), pages: a.worker.checkpointed.pages}
	refs := slices.Concat(a.sync.Index, run.Table, run.Earlier.Table, a.sync.Work.Done)
	for _, b := range a.sync.Work.Open {
		if b.Result != nil {
			refs = append(refs, *b.Result)
		}
	}
	state := proto.CloneOf(a.encode()) // the encoding shares slices with the sync
	return &checkpoint{rollback.Checkpoint{Sync: state, Sequence: a.Record.Envelope.GetSequence()}, refs}
}

// keep reads a checkpoint's pages and saves it in the node's checkpoint store. c may be nil.
func (w *worker) keep(ctx context.Context, c *checkpoint) {
	if c == nil {
		return
	}
	const problem = "record of received files may be lost in a state store rollback"
	cached := pages.Open(cachedPages{w.cfg.Pages, w.checkpointed.pages}, w.prefix)
	var refusal error
	w.tryPages(ctx, problem, func() (err error) {
		c.Pages, err = cached.Backup(ctx, rollback.MaxCheckpointBytes, c.refs)
		switch {
		case err == nil:
			refusal = w.cfg.Checkpoints.Keep(syncAt(w.name), &c.Checkpoint)
			if refusal == nil {
				w.checkpointed.pages = c.Pages
			}
		case errors.Is(err, pages.ErrTooLarge):
			refusal = err
			return nil
		case pages.IsLost(err):
			w.detectRollback(ctx)
		}
		return err
	})
	switch {
	case errors.Is(refusal, pages.ErrTooLarge):
		w.checkpointed.tooLarge = true
		w.warn(ctx, problem, errcode.Errorf(errcode.Quota, "%v", refusal))
	case refusal != nil:
		w.warn(ctx, problem+" if this node stops", errcode.Errorf(errcode.StoreUnavailable, "%v", refusal))
	}
}

// detectRollback reads the sync's record to check for a rollback. If the store lost a write to that record, the read
// makes the node restart its jobs, and ctx is canceled before detectRollback returns.
func (w *worker) detectRollback(ctx context.Context) {
	if w.cfg.Checkpoints != nil {
		_, _ = w.cfg.Records.ReadEntity(ctx, syncAt(w.name))
	}
}
