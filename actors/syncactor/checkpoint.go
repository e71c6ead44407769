package syncactor

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/sharding/rollback"
	"godwit/actors/record"
	"godwit/storage/pages"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// checkpoint is a [rollback.Checkpoint] whose pages have yet to be read.
type checkpoint struct {
	rollback.Checkpoint
	refs syncs.Table
}

// needsCheckpoint reports whether a call begins to remove sources that an event must name, or creates such events.
func (w *worker) needsCheckpoint(call syncs.Call) bool {
	switch c := call.(type) {
	case syncs.PollBatches:
		return !w.checkpointed && c.Pass.Run.Step == syncs.StepRemove && c.Pass.Spec.Task != nil
	case syncs.Announce:
		return true
	case syncs.WrapUp:
		return c.Arrivals != nil
	}
	return false
}

// checkpointFor returns the checkpoint that must precede a call, or nil.
func (l *logic) checkpointFor(call syncs.Call) *checkpoint {
	if l.cfg.Checkpoints == nil || !l.worker.needsCheckpoint(call) {
		return nil
	}
	l.worker.checkpointed = true
	run := l.sync.Last()
	refs := slices.Concat(l.sync.Index, run.Table, run.Earlier.Table, l.sync.Work.Done)
	for _, b := range l.sync.Work.Open {
		if b.Result != nil {
			refs = append(refs, *b.Result)
		}
	}
	state := proto.CloneOf(l.encode()) // the encoding shares slices with the sync
	return &checkpoint{rollback.Checkpoint{Sync: state, Sequence: l.Record.Envelope.GetSequence()}, refs}
}

// keep completes a checkpoint, which may be nil, and gives it to the node.
func (w *worker) keep(ctx context.Context, c *checkpoint) {
	if c == nil {
		return
	}
	const problem = "arrivals are not protected against a rollback of the state store"
	at := record.Address{Kind: record.KindSync, ID: w.name}
	w.tryPages(ctx, problem, func() (err error) {
		c.Pages, err = w.pages.Backup(ctx, rollback.MaxCheckpointBytes, c.refs)
		switch {
		case pages.IsLost(err):
			w.detectRollback(ctx)
		case errors.Is(err, pages.ErrTooLarge), err == nil && !w.cfg.Checkpoints.Keep(at, &c.Checkpoint):
			w.warn(ctx, problem, errcode.Errorf(errcode.Quota, "%v", pages.ErrTooLarge))
			return nil
		}
		return err
	})
}

// detectRollback reads the record of the sync. If the store has lost a write of that record, the read makes
// the node restart its work, and ctx has ended when detectRollback returns.
func (w *worker) detectRollback(ctx context.Context) {
	if w.cfg.Checkpoints == nil {
		return
	}
	_, _ = w.cfg.Records.ReadEntity(ctx, record.Address{Kind: record.KindSync, ID: w.name})
}
