package groupactor

import (
	"context"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// Perform executes an effect of the group. Requests to other actors are retried until they succeed,
// even after a takeover.
func (l *completionLogic) Perform(ctx actor.Context, effect any) {
	switch e := effect.(type) {
	case completion.ReadMembers:
		l.readMembers(ctx)
	case savePage:
		l.savePage(ctx)
	case completion.CheckMembers:
		l.checkMembers(ctx)
	case completion.StartMembers:
		l.startMembers(ctx, e.IDs)
	case completion.CancelMembers:
		l.cancelMembers(ctx, e.IDs)
	case completion.CreateTask:
		l.cfg.Reached(pointGroupDecided)
		l.submitTask(ctx, e.ID, e.Spec, completion.TaskCreated{})
	case completion.AskTask:
		l.askTask(ctx, e.ID)
	case completion.Notify:
		l.submitTask(ctx, e.ID, e.Spec, completion.Notified{Index: e.Index})
	case completion.Adopt:
		l.adopt(ctx, e.IDs)
	case phaseRecorded:
		l.onPhaseRecorded(e.phase)
	case completion.WakeAt:
		l.wakeAt(ctx, e.Time)
	case completion.Remove:
		l.Pending = append([]any{entity.Forget{}, removePages{}}, l.Pending...)
	case removePages:
		l.removePages(ctx)
	}
}

// onPhaseRecorded updates the meter once the group's decision is recorded.
func (l *completionLogic) onPhaseRecorded(phase completion.Phase) {
	switch {
	case phase == completion.PhaseTriggered:
		l.cfg.Reached(pointGroupTriggered)
		l.cfg.Meter.GroupTrigger("fired")
	case phase == completion.PhaseDone && l.state.TaskID == "":
		l.cfg.Meter.GroupTrigger("fired")
	case phase == completion.PhaseFailed && l.state.TaskID == "":
		l.cfg.Meter.GroupTrigger("failed")
	}
	if phase.Ended() {
		l.cfg.Reached(pointGroupEnded)
	}
}

func (l *completionLogic) wakeAt(ctx actor.Context, at time.Time) {
	entity.StopTimers(l.timer)
	if !at.IsZero() {
		l.timer = l.Reschedule(ctx, l.timer, time.Until(at), &completionEvent{completion.Tick{}})
	}
}

// startMembers starts idle members.
func (l *completionLogic) startMembers(ctx actor.Context, ids []string) {
	l.Go(ctx, func(c context.Context) any {
		found, err := l.cfg.Cluster.Members(c, l.At)
		known := map[string]transfer.Phase{}
		for _, m := range found {
			known[m.ID] = m.Phase
		}
		panics.ForEach(c, entity.ParallelRequests, ids, func(_ int, id string) {
			if phase, ok := known[id]; err == nil && ok && phase != transfer.PhaseIdle {
				return
			}
			_ = l.cfg.command(c, id, transfer.Start{}) // the next check of members shows the result
		})
		return nil
	})
}

func (l *completionLogic) cancelMembers(ctx actor.Context, ids []string) {
	l.Go(ctx, func(c context.Context) any {
		panics.ForEach(c, entity.ParallelRequests, ids, func(_ int, id string) {
			_ = l.cfg.command(c, id, transfer.Cancel{
				By:     "completion group " + l.At.ID,
				Reason: "its deadline has passed",
			})
		})
		return nil
	})
}

// submitTask creates the record of a task, and retries until it exists.
func (l *completionLogic) submitTask(ctx actor.Context, id string, spec task.Spec, then completion.Event) {
	state := task.State{ID: id, Spec: spec, CompletionGroup: l.At.ID}
	l.Go(ctx, func(c context.Context) any {
		if err := CreateTask(c, l.cfg.Cluster, l.cfg.Records.Sealer, &state); err != nil {
			l.cfg.Logger.WarnContext(c, "task not created", slog.String("task", id), slog.Any("error", err))
			return nil
		}
		l.cfg.Reached(pointTaskCreated)
		return &completionEvent{then}
	})
}

// askTask asks whether the task has ended, in case its report was lost.
func (l *completionLogic) askTask(ctx actor.Context, id string) {
	l.Go(ctx, func(c context.Context) any {
		var res clusterpb.TaskState
		err := entity.Ask(c, l.cfg.Cluster, record.Address{Kind: record.KindTask, ID: id}, message.OpGet, &clusterpb.Empty{}, &res)
		t := decodeTask(&res)
		switch {
		case err != nil && backend.AsError(err).Code == errcode.TaskNotFound:
			return &completionEvent{completion.TaskEnded{Err: backend.AsError(err)}}
		case err != nil || !t.State.Phase.Ended():
			return nil
		}
		return &completionEvent{completion.TaskEnded{Succeeded: t.State.Phase == task.PhaseSucceeded, Err: t.State.Err}}
	})
}

// adopt moves failed members to this group from its parent, the group that it retries, and retries
// those members.
func (l *completionLogic) adopt(ctx actor.Context, ids []string) {
	report := l.Reporter(ctx)
	id := l.At.ID
	l.Go(ctx, func(c context.Context) any {
		panics.ForEach(c, entity.ParallelRequests, ids, func(_ int, member string) {
			var ev completion.Event = completion.Adopted{ID: member}
			err := l.cfg.adopt(c, id, member)
			if c.Err() != nil {
				return
			}
			if err != nil {
				l.cfg.Logger.WarnContext(c, "member not adopted", slog.String("completion_group", id), slog.String("transfer", member), slog.Any("error", err))
				ev = completion.AdoptFailed{ID: member}
			}
			report(&completionEvent{ev})
		})
		return nil
	})
}

// adopt adds a failed transfer to a different group and retries it. If an earlier owner of the
// group has already retried the transfer, the retry fails, and the error is ignored.
func (c *Config) adopt(ctx context.Context, completionID, id string) *errcode.Error {
	if err := c.command(ctx, id, transfer.Update{CompletionGroup: &completionID}); err != nil {
		return err
	}
	_ = c.command(ctx, id, transfer.Retry{})
	return nil
}

// show returns the group for users.
func (l *completionLogic) show() proto.Message { return l.shown() }

func (l *completionLogic) shown() *clusterpb.CompletionState {
	body := &recordpb.CompletionGroup{}
	// Secrets are omitted.
	record.EncodePublicCompletion(body, &l.state)
	out := &clusterpb.CompletionState{
		Group:     body,
		Etag:      l.ETag(),
		Total:     int32(len(l.state.Members)),
		Completed: int32(l.state.Completed),
		Failed:    int32(l.state.Failed),
		Canceled:  int32(l.state.Canceled),
		WaitingOn: l.state.WaitingOn(maxWaitingShown),
	}
	return out
}

// command sends a command to a transfer, and retries until it is executed or refused.
func (c *Config) command(ctx context.Context, id string, ev transfer.Event) *errcode.Error {
	for {
		_, err := c.Cluster.Request(ctx, &message.Command{ID: id, Event: ev})
		if err == nil {
			return nil
		}
		if e := backend.AsError(record.AsOutage(err)); e.Code.Class() != errcode.Transient || retry.Sleep(ctx, entity.RetryInterval) != nil {
			return e
		}
	}
}
