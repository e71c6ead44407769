package batchactor

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/record"
	"godwit/internal/panics"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend"
	"godwit/syncs/batch"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
)

// recordRemoved is the effect that runs after the record is deleted.
type recordRemoved struct{}

// Execute implements entity.Logic.
func (a *batchActor) Execute(ctx actor.Context, effect any) {
	if !a.state.Exists() { // queued while the record was being deleted
		return
	}
	switch e := effect.(type) {
	case batch.WakeAt:
		a.timer = a.Reschedule(ctx, a.timer, time.Until(e.Time), tickDue{})
	case batch.AskSync:
		a.askSync(ctx)
	case batch.Announce:
		send := a.syncRequest(message.OpBatchEnded)
		c := context.WithoutCancel(a.Scope)
		panics.Go(c, func() { _ = send(c) }) // the sync also polls
	case batch.Release:
		a.release(ctx)
	case recordRemoved:
		a.report(batch.Removed{})
		entity.StopTimers(a.timer)
		for _, to := range a.deleters {
			a.Answer(to, nil)
		}
		a.deleters = nil

	case batch.ReadPlan:
		a.readPlan(ctx)
	case batch.PauseTransfers:
		a.interrupt = a.start(ctx, func(c context.Context) batch.Event {
			a.cfg.Transfers.Pause(c, e.IDs)
			return batch.TransfersPaused{}
		})
	case batch.WriteResult:
		a.writeResult(ctx, e)
	case batch.CleanUp:
		a.cleanUp(ctx, e)
	case batch.Interrupt:
		a.interrupt()

	case batch.RequestSlot:
		a.requestSlot(ctx, e)
	case batch.ReleaseSlot:
		a.releaseSlot(ctx)
	case batch.ReportProgress:
		a.reportProgress(ctx, e)
	case batch.HostFailed:
		a.reportFailure(ctx, e)
	case batch.CopySmall:
		a.copySmall(ctx, e)
	case batch.StopSmall:
		a.slot.stop()
	case batch.CopyLarge:
		a.copyLarge(ctx, e)
	case batch.StopLarge:
		a.stopLarge[e.Index]()
	default:
		owner.ReportUnknown(ctx, e)
	}
}

// start runs work in a goroutine and returns a function that cancels its context. The resulting event is applied even
// after cancellation.
func (a *batchActor) start(ctx actor.Context, work func(context.Context) batch.Event) context.CancelFunc {
	c, cancel := context.WithCancel(a.Scope)
	a.Go(ctx, func(context.Context) any {
		defer cancel()
		return work(c)
	})
	return cancel
}

// syncRequest returns a function that sends the parent sync a request of type op containing the batch's ID.
func (a *batchActor) syncRequest(op string) func(context.Context) error {
	to := record.Address{Kind: record.KindSync, ID: a.body.GetSync()}
	return func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, entity.AskTimeout)
		defer cancel()
		return entity.Ask(ctx, a.cfg.Cluster, to, op, &clusterpb.GetCall{Id: a.At.ID}, nil)
	}
}

func (a *batchActor) askSync(ctx actor.Context) {
	send := a.syncRequest(message.OpExists)
	a.Go(ctx, func(c context.Context) any {
		if err := send(c); err != nil {
			return batch.SyncAnswered{Err: backend.AsError(err)}
		}
		return batch.SyncAnswered{}
	})
}

// release tells the shard that the batch is ready to migrate to another node, so its actor can be stopped.
func (a *batchActor) release(ctx actor.Context) { ctx.Send(a.Reports, &entity.Released{At: a.At}) }

func (a *batchActor) readPlan(ctx actor.Context) {
	prefix := a.body.GetPages()
	ref := a.state.Plan
	a.interrupt = a.start(ctx, func(c context.Context) batch.Event {
		var read batch.PlanRead
		read.Entries, read.Err = a.cfg.FromPages(c, func() ([]plan.Entry, error) {
			return pages.Open(a.cfg.Pages, prefix).Get(c, ref)
		})
		return read
	})
}

func (a *batchActor) writeResult(ctx actor.Context, e batch.WriteResult) {
	prefix := a.body.GetPages()
	run := a.state.Run
	open := a.syncerOpener()
	a.interrupt = a.start(ctx, func(c context.Context) batch.Event {
		a.cfg.discard(c, open, e.Discard)
		a.cfg.Transfers.Pause(c, e.Pause)
		var written batch.ResultWritten
		written.Page, written.Err = a.cfg.FromPages(c, func() (plan.PageRef, error) {
			return pages.Open(a.cfg.Pages, prefix).Put(c, run, e.Entries)
		})
		return written
	})
}

func (a *batchActor) cleanUp(ctx actor.Context, e batch.CleanUp) {
	open := a.syncerOpener()
	a.Go(ctx, func(c context.Context) any {
		a.cfg.discard(c, open, e.Discard)
		a.cfg.Transfers.Remove(c, e.Transfers, e.KeepPartial)
		return batch.CleanedUp{}
	})
}

// syncerOpener returns a function that creates a Syncer for the source and destination. Goroutines may call it.
func (a *batchActor) syncerOpener() func() (*syncio.Syncer, error) {
	spec := a.state.Spec
	run := a.state.Run
	started := record.FromTimestamp(a.body.GetStarted())
	return func() (*syncio.Syncer, error) { return a.cfg.NewSyncer(spec, spec.Rules(run, started)) }
}

// boundOpener is like syncerOpener, but supports runs that must carry out exactly what an earlier preview showed. For
// such a run, the returned function also loads what the preview recorded about the given entries and passes it to the
// Syncer.
func (a *batchActor) boundOpener(entries ...plan.Entry) func(context.Context) (*syncio.Syncer, error) {
	open := a.syncerOpener()
	binding := a.state.Spec.Binding
	prefix := a.body.GetPages()
	return func(ctx context.Context) (*syncio.Syncer, error) {
		syncer, err := open()
		if err != nil || binding == nil {
			return syncer, err
		}
		failure := a.cfg.UsePages(ctx, func() (err error) {
			syncer.Previewed, err = pages.Open(a.cfg.Pages, prefix).Previewed(ctx, binding.Table, entries)
			return err
		})
		if failure != nil {
			return nil, failure
		}
		return syncer, nil
	}
}

// discard removes temporary files that interrupted attempts left at the destination.
func (c *Config) discard(ctx context.Context, open func() (*syncio.Syncer, error), entries []plan.Entry) {
	if len(entries) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, entity.AskTimeout)
	defer cancel()
	if syncer, err := open(); err == nil && c.Guard(ctx) == nil {
		_ = syncer.Discard(ctx, entries) // listings ignore leftover temporary files
	}
}
