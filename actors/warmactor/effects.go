package warmactor

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/warm"
)

// step and background are queued functions that run in a goroutine and return an event. Later effects wait for a step
// to finish, but not for a background function.
type (
	step       struct{ do func(context.Context) any }
	background struct{ do func(context.Context) any }
)

// write is a queued record write.
type write struct{ body *recordpb.WarmSet }

// queueWrite queues a write of a.body. The write is merged with the previous queued write, unless a blocking operation
// was queued between them.
func (a *warmActor) queueWrite() {
	if a.lastWrite == nil {
		a.lastWrite = &write{}
		a.Queue(a.lastWrite)
	}
	a.lastWrite.body = a.body
}

func (a *warmActor) queueStep(do func(context.Context) any) {
	a.lastWrite = nil
	a.Queue(&step{do})
}

// dispatch handles an effect returned by the state machine. Effects that must wait for earlier ones are queued, and the
// rest are executed immediately.
func (a *warmActor) dispatch(ctx actor.Context, effect warm.Effect, w *work, request message.Stashed) {
	check := a.check
	switch e := effect.(type) {
	case warm.Persist:
		a.body = a.seal(e.State)
		a.queueWrite()
	case warm.Remove:
		a.OnStop(ctx)
		a.body = nil
		a.lastWrite = nil
		a.Queue(entity.Forget{})
	case warm.Respond:
		body := a.body
		a.Answer(request.Sender, func() proto.Message { return body })
	case warm.Then:
		a.Queue(e)
	case warm.FindDownloads:
		a.queueStep(func(c context.Context) any { return w.find(c, e) })
	case warm.ReadList:
		a.Queue(&background{func(context.Context) any {
			read := warm.ListRead{Check: e.Check}
			read.List, read.Warnings, read.Err = w.list(check)
			return read
		}})
	case warm.CreateDownloads:
		a.queueStep(func(c context.Context) any { return w.create(c, check, e) })
	case warm.CloseGroup:
		a.queueStep(func(c context.Context) any {
			err := w.Transfers.Repeat(c, func() error { return w.closeGroup(c, e.Group) })
			if err != nil && c.Err() == nil {
				w.log.WarnContext(c, "failed to enable completion group for warm set", slog.Any("error", err))
			}
			return warm.Tick{}
		})
	case warm.RemoveVersions:
		a.queueStep(func(c context.Context) any {
			return warm.VersionsRemoved{Destinations: w.remove(c, e.Destinations)}
		})
	case warm.Stop:
		a.queueStep(func(c context.Context) any {
			ends, err := w.stop(c, e)
			if err != nil {
				return stopFailed{err}
			}
			return warm.Stopped{Ends: ends}
		})

	case warm.Hold:
		a.Stash(request)
	case warm.Release:
		a.Own(ctx)
	case warm.BeginCheck:
		a.check, a.endCheck = context.WithCancel(a.Scope)
	case warm.EndCheck:
		a.endCheck()
	case warm.CancelUnlisted:
		a.Go(ctx, func(context.Context) any {
			canceled := warm.UnlistedCanceled{Check: e.Check}
			if _, err := w.cancel(check, e.Transfers, "URL list changed"); err != nil {
				canceled.Err = backend.AsError(err)
			}
			return canceled
		})
	case warm.CheckItems:
		report := a.Reporter(ctx)
		a.Go(ctx, func(context.Context) any {
			w.checkAll(check, e, report)
			return nil
		})
	case warm.Follow:
		report := a.Reporter(ctx)
		a.Go(ctx, func(c context.Context) any {
			w.Transfers.Follow(c, e.Transfers, func(id string, end *transfer.State) {
				w.dropPartial(c, end)
				report(warm.Ended{Transfer: id, End: end})
			})
			return nil
		})
	case warm.WakeAt:
		a.timer = a.Reschedule(ctx, a.timer, time.Until(e.Time), warm.Tick{})
	case warm.CheckpointAt:
		a.checkpoint = a.Reschedule(ctx, a.checkpoint, time.Until(e.Time), warm.CheckpointDue{})
	case warm.LogRun:
		a.logRun(e)
	case warm.LogWarning:
		a.log.Warn("warm set download has a warning",
			slog.String("transfer", e.Transfer), slog.Any("warning", e.Warning))
	default:
		owner.ReportUnknown(ctx, e)
	}
}

// Execute implements entity.Logic.
func (a *warmActor) Execute(ctx actor.Context, effect any) {
	switch e := effect.(type) {
	case *write:
		if e == a.lastWrite {
			a.lastWrite = nil
		}
		a.writing = e.body
		a.Pending = slices.Insert(a.Pending, 0, any(entity.Save{}))
	case *step:
		a.Await(ctx, e.do)
	case *background:
		a.Go(ctx, e.do)
	case warm.Then:
		a.report(ctx, e.Event)
	default:
		owner.ReportUnknown(ctx, e)
	}
}

func (a *warmActor) logRun(e warm.LogRun) {
	if e.Err != nil {
		a.log.Warn("failed to update warm set", slog.Any("error", e.Err))
		return
	}
	a.log.Info("warm set checked",
		slog.Int("new", e.Counts[warm.New]),
		slog.Int("unchanged", e.Counts[warm.Unchanged]),
		slog.Int("failed", e.Counts[warm.Failed]),
		slog.Int("skipped", e.Counts[warm.Skipped]))
}
