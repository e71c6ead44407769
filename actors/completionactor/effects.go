package completionactor

import (
	"context"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/requests/groups"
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

// onPhaseRecorded updates the metrics and the log once the group's outcome is persisted.
func (a *aggregator) onPhaseRecorded(phase completion.Phase) {
	switch {
	case a.state.WasCanceled(): // counts as neither fired nor failed
	case phase == completion.PhaseTriggered:
		a.cfg.Reached(groups.PointGroupTriggered)
		a.cfg.Meter.GroupTrigger("fired")
	case phase == completion.PhaseDone && a.state.TaskID == "":
		a.cfg.Meter.GroupTrigger("fired")
	case phase == completion.PhaseFailed && a.state.TaskID == "":
		a.cfg.Meter.GroupTrigger("failed")
		a.cfg.Logger.Warn("completion group failed", slog.String("completion_group", a.At.ID), slog.Any("error", a.state.Err))
	}
	if phase.Ended() {
		a.cfg.Reached(groups.PointGroupEnded)
	}
}

func (a *aggregator) wakeAt(ctx actor.Context, at time.Time) {
	entity.StopTimers(a.timer)
	if !at.IsZero() {
		a.timer = a.Reschedule(ctx, a.timer, time.Until(at), &completionEvent{completion.Tick{}})
	}
}

// startMembers starts idle members.
func (a *aggregator) startMembers(ctx actor.Context, ids []string) {
	a.Go(ctx, func(c context.Context) any {
		found, err := a.cfg.Cluster.Members(c, a.At)
		known := map[string]transfer.Phase{}
		for _, m := range found {
			known[m.ID] = m.Phase
		}
		panics.ForEach(c, entity.ParallelRequests, ids, func(_ int, id string) {
			phase, ok := known[id]
			started := ok && phase != transfer.PhaseIdle
			if err == nil && started {
				return
			}
			// An unlisted member may already be finished, because a node that runs inside a CLI command does not track
			// finished transfers. Check its record first, since sending Start to every such member would load all of
			// them into memory.
			if !ok {
				if rec, err := a.cfg.Records.Read(c, id); err == nil && transfer.Phase(rec.Body.GetPhase()).Terminal() {
					return
				}
			}
			_ = a.cfg.command(c, id, transfer.Start{}) // the next member check sees the result
		})
		return nil
	})
}

func (a *aggregator) cancelMembers(ctx actor.Context, ids []string) {
	a.Go(ctx, func(c context.Context) any {
		panics.ForEach(c, entity.ParallelRequests, ids, func(_ int, id string) {
			_ = a.cfg.command(c, id, transfer.Cancel{
				By:     "completion group " + a.At.ID,
				Reason: "group deadline exceeded",
			})
		})
		return nil
	})
}

// submitTask creates the task's record, retrying until it exists.
func (a *aggregator) submitTask(ctx actor.Context, id string, spec task.Spec, then completion.Event) {
	state := task.State{ID: id, Spec: spec, CompletionGroup: a.At.ID}
	tasks := groups.TaskCreator{Config: a.cfg.Config, Cluster: a.cfg.Cluster}
	flush := a.Flusher(ctx, func() {
		if a.state.Phase == completion.PhaseEnabled { // an earlier attempt may have succeeded
			a.Queue(entity.Save{})
		}
	})
	a.Go(ctx, func(c context.Context) any {
		if err := tasks.Create(c, &state, flush); err != nil {
			a.cfg.Logger.WarnContext(c, "failed to create task", slog.String("task", id), slog.Any("error", err))
			return nil
		}
		a.cfg.Reached(groups.PointTaskCreated)
		return &completionEvent{then}
	})
}

// askTask polls the task's state, in case its completion report was lost.
func (a *aggregator) askTask(ctx actor.Context, id string) {
	a.Go(ctx, func(c context.Context) any {
		var res clusterpb.TaskState
		err := entity.Ask(c, a.cfg.Cluster, record.Address{Kind: record.KindTask, ID: id}, message.OpGet, &clusterpb.Empty{}, &res)
		t := groups.DecodeTask(&res)
		switch {
		case err != nil && backend.AsError(err).Code == errcode.TaskNotFound:
			return &completionEvent{completion.TaskEnded{Err: backend.AsError(err)}}
		case err != nil || !t.State.Phase.Ended():
			return nil
		}
		return &completionEvent{completion.TaskEnded{Succeeded: t.State.Phase == task.PhaseSucceeded, Err: t.State.Err}}
	})
}

// maxWaitingShown is the maximum number of members in WaitingOn.
const maxWaitingShown = 100

// show returns the user-visible state of the group.
func (a *aggregator) show() proto.Message { return a.shown() }

func (a *aggregator) shown() *clusterpb.CompletionState {
	body := &recordpb.CompletionGroup{}
	// Secrets are omitted.
	record.EncodePublicCompletion(body, &a.state)
	return &clusterpb.CompletionState{
		Group:     body,
		Etag:      a.ETag(),
		Total:     int32(len(a.state.Members)),
		Completed: int32(a.state.Completed),
		Failed:    int32(a.state.Failed),
		Canceled:  int32(a.state.Canceled),
		WaitingOn: a.state.WaitingOn(maxWaitingShown),
	}
}

// command sends a command to a transfer, retrying until it is executed or rejected.
func (c *Config) command(ctx context.Context, id string, ev transfer.Event) error {
	return retryTransient(ctx, func() error {
		_, err := c.Cluster.Request(ctx, &message.Command{ID: id, Event: ev})
		return err
	})
}

// retryTransient retries request until it succeeds or fails permanently, or ctx is done.
func retryTransient(ctx context.Context, request func() error) error {
	for {
		err := request()
		if !backend.IsTransient(record.AsOutage(err)) || retry.Sleep(ctx, entity.RetryInterval) != nil {
			return err
		}
	}
}
