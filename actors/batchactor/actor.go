package batchactor

import (
	"context"
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/batch"
	"godwit/transfer/errcode"
)

// logic is the actor of a batch. Besides the state, it has only the handles of running effects.
type logic struct {
	*entity.Shell
	cfg   *Config
	state batch.State
	// body is the stored form of the state, with the fields that only the actor needs and those of
	// later versions.
	body *recordpb.Batch
	// deleters are the senders that wait for the deletion.
	deleters []*actor.PID
	// explainers are the senders that wait for an explanation from admission.
	explainers []*actor.PID

	timer *time.Timer
	// interrupt interrupts the last step.
	interrupt context.CancelFunc
	// slot is nil unless a slot was requested.
	slot *slot
	// stopLarge has the function that stops each large file, by index.
	stopLarge map[int]context.CancelFunc
}

// tickDue is the message of the timer.
type tickDue struct{}

// New returns the actor of a batch.
func New(cfg *Config, start entity.Start) actor.Actor {
	l := &logic{cfg: cfg, stopLarge: map[int]context.CancelFunc{}}
	l.Shell = entity.New(cfg.Config, start, l)
	return l
}

// apply passes an event to the state machine, and queues the effects.
func (l *logic) apply(ev batch.Event) *errcode.Error {
	c := batch.Context{Now: time.Now(), Random: l.cfg.Random(), Read: l.slot.bytesRead()}
	state, effects, err := batch.Apply(l.state, ev, c)
	l.state = state
	for _, effect := range effects {
		switch effect.(type) {
		case batch.Persist:
			l.Queue(entity.Save{})
		case batch.Remove:
			l.Queue(entity.Forget{}, recordRemoved{})
		default:
			l.Queue(effect)
		}
	}
	return err
}

// Receive implements actor.Actor.
func (l *logic) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *admission.Granted, *admission.ConnectionsChanged, *admission.Preempt:
		if l.Owns() {
			l.onAdmission(ctx, msg)
			l.Step(ctx)
		}
	case *admission.Explanation:
		if len(l.explainers) > 0 && l.Owns() {
			l.onExplanation(msg)
			l.Step(ctx)
		}
	case *message.StopAll:
		l.leave(ctx)
	default:
		l.Shell.Receive(ctx)
	}
}

// leave prepares the move to another node.
func (l *logic) leave(ctx actor.Context) {
	if !l.Owns() || !l.state.Exists() {
		l.release(ctx)
		return
	}
	l.report(batch.Leaving{})
	l.Step(ctx)
}

// Restore implements entity.Logic.
func (l *logic) Restore(ctx actor.Context, body []byte) error {
	l.Stopped(ctx)
	l.state = batch.State{}
	if body == nil {
		return nil
	}
	l.body = &recordpb.Batch{}
	if proto.Unmarshal(body, l.body) != nil {
		return errors.New("its record is not readable")
	}
	rec, err := decodeRecord(l.At, l.body, l.cfg.Records.Sealer)
	if err != nil {
		return err
	}
	inherited := l.Record.Envelope.GetOwner().GetIncarnation() != l.cfg.Self.Incarnation
	byCommand := record.LeftByCommand(l.Record.Envelope, l.cfg.Self.Node, true) // a sync that runs resumes its batches
	// After a rollback, the sync may have recorded a result that the batch has forgotten.
	held := l.cfg.RolledBack() || (inherited && (l.cfg.OnDemand || byCommand))
	l.report(batch.Recovered{Record: rec, Held: held})
	return nil
}

// Encode implements entity.Logic.
func (l *logic) Encode() (proto.Message, error) {
	updateRecord(l.body, &l.state.Record)
	return l.body, nil
}

// Idle implements entity.Logic.
func (l *logic) Idle() (bool, time.Time) { return l.state.Idle(time.Now()) }

// Stopped implements entity.Logic.
func (l *logic) Stopped(ctx actor.Context) {
	entity.StopTimers(l.timer)
	l.releaseSlot(ctx)
	for _, to := range append(l.deleters, l.explainers...) {
		owner.Refuse(ctx, to, record.OutcomeUnknown(l.At.ID))
	}
	l.deleters = nil
	l.explainers = nil
}

// HandleRequest implements entity.Logic.
func (l *logic) HandleRequest(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	ev, err := l.eventOf(r)
	if err != nil {
		return err
	}
	if err := l.apply(ev); err != nil {
		err.Subject = l.At.ID
		return err
	}
	switch {
	case !l.state.Exists():
		l.Answer(to, nil)
	case r.Op == message.OpDelete:
		l.deleters = append(l.deleters, to)
	case r.Op == message.OpExplain && l.slot != nil:
		l.explain(ctx, to)
	default:
		// Capture the status now, so that it does not show an end whose write is queued behind the
		// response.
		status := encodeStatus(l.state.Status(l.slot.bytesRead()))
		l.Answer(to, func() proto.Message { return status })
	}
	return nil
}

// eventOf decodes a request. It keeps the body of the request that creates the batch.
func (l *logic) eventOf(r *message.EntityRequest) (batch.Event, *errcode.Error) {
	switch r.Op {
	case message.OpGet, message.OpExplain:
		return batch.Poll{}, nil
	case message.OpPause:
		return batch.Pause{}, nil
	case message.OpCancel:
		return batch.Cancel{}, nil
	case message.OpDelete:
		return batch.Delete{}, nil
	case message.OpCreate:
		body := &recordpb.Batch{}
		if err := entity.Decode(r, body); err != nil {
			return nil, err
		}
		rec, err := decodeRecord(l.At, body, l.cfg.Records.Sealer)
		if !l.state.Exists() {
			if err != nil {
				return nil, record.Quarantined(l.At, err)
			}
			l.body = body
		}
		return batch.Create{Record: rec}, nil
	}
	return nil, entity.Unreadable(r.Op)
}

// HandleResult implements entity.Logic.
func (l *logic) HandleResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case tickDue:
		if l.state.Exists() {
			l.report(batch.Tick{Restriction: l.restriction()})
		}
	case *connectionsTaken:
		l.onAdmission(ctx, msg)
	case batch.SmallDone:
		l.onSmallDone(ctx)
		l.report(msg)
	case batch.PlanRead:
		msg.Restriction = l.restriction()
		l.report(msg)
	case batch.Event:
		l.report(msg)
	}
}

// report applies an event that is never refused.
func (l *logic) report(ev batch.Event) { _ = l.apply(ev) }

func (l *logic) restriction() string { return l.cfg.Restriction(&l.state.Spec.Template) }
