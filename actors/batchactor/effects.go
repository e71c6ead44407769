package batchactor

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/internal/panics"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend"
	"godwit/storage/pages"
	"godwit/storage/syncio"
	"godwit/transfer/batch"
	"godwit/transfer/syncs"
)

// recordRemoved is the effect that follows the deletion of the record.
type recordRemoved struct{}

// Perform implements entity.Logic.
func (l *logic) Perform(ctx actor.Context, effect any) {
	if !l.state.Exists() { // queued while the record was being deleted
		return
	}
	switch e := effect.(type) {
	case batch.WakeAt:
		l.timer = l.Reschedule(ctx, l.timer, time.Until(e.Time), tickDue{})
	case batch.AskSync:
		l.askSync(ctx)
	case batch.Announce:
		l.announce()
	case batch.Release:
		l.release(ctx)
	case recordRemoved:
		l.onRemoved()

	case batch.ReadPlan:
		l.readPlan(ctx)
	case batch.PauseTransfers:
		l.interrupt = l.start(ctx, func(c context.Context) batch.Event {
			l.cfg.Transfers.Pause(c, e.IDs)
			return batch.TransfersPaused{}
		})
	case batch.WriteResult:
		l.writeResult(ctx, e)
	case batch.CleanUp:
		l.cleanUp(ctx, e)
	case batch.Interrupt:
		l.interrupt()

	case batch.RequestSlot:
		l.requestSlot(ctx, e)
	case batch.ReleaseSlot:
		l.releaseSlot(ctx)
	case batch.ReportProgress:
		l.reportProgress(ctx, e)
	case batch.HostFailed:
		l.reportFailure(ctx, e)
	case batch.CopySmall:
		l.copySmall(ctx, e)
	case batch.StopSmall:
		l.slot.stop()
	case batch.CopyLarge:
		l.copyLarge(ctx, e)
	case batch.StopLarge:
		l.stopLarge[e.Index]()
	}
}

// start runs work in a goroutine, and returns the function that cancels its context. The result of
// work is applied even then.
func (l *logic) start(ctx actor.Context, work func(context.Context) batch.Event) context.CancelFunc {
	c, cancel := context.WithCancel(l.Scope)
	l.Go(ctx, func(context.Context) any {
		defer cancel()
		return work(c)
	})
	return cancel
}

// syncRequest returns a function that sends the id of the batch to its sync.
func (l *logic) syncRequest(op string) func(context.Context) error {
	to := record.Address{Kind: record.KindSync, ID: l.body.GetSync()}
	return func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, entity.AskTimeout)
		defer cancel()
		return entity.Ask(ctx, l.cfg.Cluster, to, op, &clusterpb.GetCall{Id: l.At.ID}, nil)
	}
}

func (l *logic) askSync(ctx actor.Context) {
	send := l.syncRequest(message.OpExists)
	l.Go(ctx, func(c context.Context) any {
		if err := send(c); err != nil {
			return batch.SyncAnswered{Err: backend.AsError(err)}
		}
		return batch.SyncAnswered{}
	})
}

func (l *logic) announce() {
	send := l.syncRequest(message.OpBatchEnded)
	c := context.WithoutCancel(l.Scope)
	panics.Go(c, func() { _ = send(c) }) // the sync also polls
}

// release tells the shard that it may stop the actor.
func (l *logic) release(ctx actor.Context) { ctx.Send(l.Reports, &entity.Released{At: l.At}) }

func (l *logic) onRemoved() {
	l.report(batch.Removed{})
	entity.StopTimers(l.timer)
	for _, to := range l.deleters {
		l.Answer(to, nil)
	}
	l.deleters = nil
}

func (l *logic) readPlan(ctx actor.Context) {
	prefix := l.body.GetPages()
	plan := l.state.Plan
	l.interrupt = l.start(ctx, func(c context.Context) batch.Event {
		var read batch.PlanRead
		read.Err = l.cfg.UsePages(c, func() (err error) {
			read.Entries, err = pages.Open(l.cfg.Pages, prefix).Get(c, plan)
			return err
		})
		return read
	})
}

func (l *logic) writeResult(ctx actor.Context, e batch.WriteResult) {
	prefix := l.body.GetPages()
	run := l.state.Run
	open := l.syncerOpener()
	l.interrupt = l.start(ctx, func(c context.Context) batch.Event {
		l.cfg.discard(c, open, e.Discard)
		l.cfg.Transfers.Pause(c, e.Pause)
		var written batch.ResultWritten
		written.Err = l.cfg.UsePages(c, func() (err error) {
			written.Page, err = pages.Open(l.cfg.Pages, prefix).Put(c, run, e.Entries)
			return err
		})
		return written
	})
}

func (l *logic) cleanUp(ctx actor.Context, e batch.CleanUp) {
	open := l.syncerOpener()
	l.Go(ctx, func(c context.Context) any {
		l.cfg.discard(c, open, e.Discard)
		l.cfg.Transfers.Remove(c, e.Transfers, e.KeepPartial)
		return batch.CleanedUp{}
	})
}

// syncerOpener returns a function that goroutines call to reach the source and the destination.
func (l *logic) syncerOpener() func() (*syncio.Syncer, error) {
	spec := l.state.Spec
	run := l.state.Run
	started := record.FromTimestamp(l.body.GetStarted())
	return func() (*syncio.Syncer, error) { return l.cfg.NewSyncer(spec, spec.Rules(run, started)) }
}

// boundOpener is like syncerOpener, for work on some entries. The syncer knows what the preview of a bound run
// has shown for them.
func (l *logic) boundOpener(entries ...syncs.Entry) func(context.Context) (*syncio.Syncer, error) {
	open := l.syncerOpener()
	binding := l.state.Spec.Binding
	prefix := l.body.GetPages()
	return func(ctx context.Context) (*syncio.Syncer, error) {
		syncer, err := open()
		if err != nil || binding == nil {
			return syncer, err
		}
		failure := l.cfg.UsePages(ctx, func() (err error) {
			syncer.Shown, err = pages.Open(l.cfg.Pages, prefix).Shown(ctx, binding.Table, entries)
			return err
		})
		if failure != nil {
			return nil, failure
		}
		return syncer, nil
	}
}

// discard removes the leftovers of interrupted attempts from the destination.
func (c *Config) discard(ctx context.Context, open func() (*syncio.Syncer, error), entries []syncs.Entry) {
	if len(entries) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, entity.AskTimeout)
	defer cancel()
	if syncer, err := open(); err == nil && c.Guard(ctx) == nil {
		_ = syncer.Discard(ctx, entries) // listings ignore a temporary file that stays
	}
}
