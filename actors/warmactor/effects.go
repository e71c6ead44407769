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
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/warm"
)

// Queued work, which runs in a goroutine and returns an event. Later effects wait for a step, but not
// for background work.
type (
	step       struct{ do func(context.Context) any }
	background struct{ do func(context.Context) any }
)

// write is a queued write of the record.
type write struct{ body *recordpb.WarmSet }

// queueWrite queues a write of the body. It shares the last queued write, unless a step is between.
func (l *logic) queueWrite() {
	if l.lastWrite == nil {
		l.lastWrite = &write{}
		l.Queue(l.lastWrite)
	}
	l.lastWrite.body = l.body
}

func (l *logic) queueStep(do func(context.Context) any) {
	l.lastWrite = nil
	l.Queue(&step{do})
}

// dispatch executes an immediate effect, or queues an ordered one.
func (l *logic) dispatch(ctx actor.Context, effect warm.Effect, w *work, request message.Held) {
	check := l.check
	switch e := effect.(type) {
	case warm.Persist:
		l.body = l.seal(e.State)
		l.queueWrite()
	case warm.Remove:
		l.Stopped(ctx)
		l.body = nil
		l.lastWrite = nil
		l.Queue(entity.Forget{})
	case warm.Respond:
		body := l.body
		l.Answer(request.Sender, func() proto.Message { return body })
	case warm.Then:
		l.Queue(e)
	case warm.FindDownloads:
		l.queueStep(func(c context.Context) any { return w.find(c, e) })
	case warm.ReadList:
		l.Queue(&background{func(context.Context) any {
			read := warm.ListRead{Check: e.Check}
			read.List, read.Warnings, read.Err = w.list(check)
			return read
		}})
	case warm.CreateDownloads:
		l.queueStep(func(c context.Context) any { return w.create(c, check, e) })
	case warm.CloseGroup:
		l.queueStep(func(c context.Context) any {
			err := w.Transfers.Repeat(c, func() error { return w.closeGroup(c, e.Group) })
			if err != nil && c.Err() == nil {
				w.log.WarnContext(c, "the completion group of a warm set was not enabled", slog.Any("error", err))
			}
			return warm.Tick{}
		})
	case warm.RemoveVersions:
		l.queueStep(func(c context.Context) any {
			return warm.VersionsRemoved{Destinations: w.remove(c, e.Destinations)}
		})
	case warm.Stop:
		l.queueStep(func(c context.Context) any {
			ends, err := w.stop(c, e)
			if err != nil {
				return stopFailed{err}
			}
			return warm.Stopped{Ends: ends}
		})

	case warm.Hold:
		l.Hold(request)
	case warm.Release:
		l.Own(ctx)
	case warm.BeginCheck:
		l.check, l.endCheck = context.WithCancel(l.Scope)
	case warm.EndCheck:
		l.endCheck()
	case warm.CancelUnlisted:
		l.Go(ctx, func(context.Context) any {
			canceled := warm.UnlistedCanceled{Check: e.Check}
			if _, err := w.cancel(check, e.Transfers, "the list has changed"); err != nil {
				canceled.Err = backend.AsError(err)
			}
			return canceled
		})
	case warm.CheckItems:
		report := l.Reporter(ctx)
		l.Go(ctx, func(context.Context) any {
			w.checkAll(check, e, report)
			return nil
		})
	case warm.Follow:
		report := l.Reporter(ctx)
		l.Go(ctx, func(c context.Context) any {
			w.Transfers.Follow(c, e.Transfers, func(id string, end *transfer.State) {
				w.dropPartial(c, end)
				report(warm.Ended{Transfer: id, End: end})
			})
			return nil
		})
	case warm.WakeAt:
		l.timer = l.Reschedule(ctx, l.timer, time.Until(e.Time), warm.Tick{})
	case warm.CheckpointAt:
		l.checkpoint = l.Reschedule(ctx, l.checkpoint, time.Until(e.Time), warm.CheckpointDue{})
	case warm.LogRun:
		l.logRun(e)
	case warm.LogWarning:
		l.log.Warn("a download of a warm set has a warning",
			slog.String("transfer", e.Transfer), slog.Any("warning", e.Warning))
	}
}

// Perform implements entity.Logic.
func (l *logic) Perform(ctx actor.Context, effect any) {
	switch e := effect.(type) {
	case *write:
		if e == l.lastWrite {
			l.lastWrite = nil
		}
		l.writing = e.body
		l.Pending = slices.Insert(l.Pending, 0, any(entity.Save{}))
	case *step:
		l.Await(ctx, e.do)
	case *background:
		l.Go(ctx, e.do)
	case warm.Then:
		l.report(ctx, e.Event)
	}
}

func (l *logic) logRun(e warm.LogRun) {
	if e.Err != nil {
		l.log.Warn("warm set not brought up to date", slog.Any("error", e.Err))
		return
	}
	l.log.Info("warm set looked at",
		slog.Int("new", e.Counts[warm.New]),
		slog.Int("unchanged", e.Counts[warm.Unchanged]),
		slog.Int("failed", e.Counts[warm.Failed]),
		slog.Int("skipped", e.Counts[warm.Skipped]))
}
