package batchactor

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs/batch"
	"godwit/transfer/errcode"
)

// batchActor runs one batch. It holds only the batch's state and the handles of running effects.
type batchActor struct {
	*entity.Shell
	cfg   *Config
	state batch.State
	// body is the batch's record as it is persisted. It is kept alongside state because it also holds fields that the
	// state machine does not use, including any written by newer versions.
	body *recordpb.Batch
	// deleters are the senders of pending delete requests.
	deleters []*actor.PID
	// explainers are the senders waiting for an explanation from the admission actor.
	explainers []*actor.PID

	timer *time.Timer
	// interrupt cancels the most recently started background operation.
	interrupt context.CancelFunc
	// slot is nil unless a slot was requested.
	slot *slot
	// stopLarge maps each large file's index to the function that stops its copy.
	stopLarge map[int]context.CancelFunc
	// hold, if set, keeps new small-file copies from starting because the batch is about to migrate to another node.
	// The channel is closed if the migration is canceled.
	hold atomic.Pointer[chan struct{}]
}

// tickDue is sent when the timer fires.
type tickDue struct{}

// New returns the actor for a batch.
func New(cfg *Config, start entity.Start) actor.Actor {
	a := &batchActor{cfg: cfg, stopLarge: map[int]context.CancelFunc{}}
	a.Shell = entity.New(cfg.Config, start, a)
	return a
}

// apply passes an event to the state machine, and queues the effects.
func (a *batchActor) apply(ev batch.Event) *errcode.Error {
	c := batch.Context{Now: time.Now(), Random: a.cfg.Random(), Read: a.slot.bytesRead()}
	state, effects, err := batch.Apply(a.state, ev, c)
	a.state = state
	for _, effect := range effects {
		switch effect.(type) {
		case batch.Persist:
			a.Queue(entity.Save{})
		case batch.Remove:
			a.Queue(entity.Forget{}, recordRemoved{})
		default:
			a.Queue(effect)
		}
	}
	return err
}

// Receive implements actor.Actor.
func (a *batchActor) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *admission.Granted, *admission.ConnectionsChanged, *admission.Preempt:
		if a.Owns() {
			a.onAdmission(ctx, msg)
			a.Step(ctx)
		}
	case *admission.HostAbandoned: // only relevant to transfers
	case *admission.Explanation:
		if len(a.explainers) > 0 && a.Owns() {
			a.onExplanation(msg)
			a.Step(ctx)
		}
	case *message.AskPins:
		if msg.Closed {
			a.hold.CompareAndSwap(nil, new(make(chan struct{})))
		} else if hold := a.hold.Swap(nil); hold != nil {
			close(*hold)
		}
		// Ask to delay the migration for running copies only after the shard has stopped accepting new work. Before
		// that, new copies keep starting, so the wait might never end.
		msg.Respond(ctx, msg.Closed && a.slot.copies())
	case *message.StopAll:
		a.leave(ctx)
	default:
		a.Shell.Receive(ctx)
	}
}

// leave prepares the batch for node shutdown or for migration to another node.
func (a *batchActor) leave(ctx actor.Context) {
	if !a.Owns() || !a.state.Exists() {
		a.release(ctx)
		return
	}
	a.report(batch.Leaving{})
	a.Step(ctx)
}

// Load implements entity.Logic.
func (a *batchActor) Load(ctx actor.Context, body []byte) error {
	a.OnStop(ctx)
	a.state = batch.State{}
	if body == nil {
		return nil
	}
	a.body = &recordpb.Batch{}
	if proto.Unmarshal(body, a.body) != nil {
		return errors.New("cannot decode record")
	}
	rec, err := decodeRecord(a.At, a.body, a.cfg.Records.Sealer)
	if err != nil {
		return err
	}
	inherited := a.Record.Envelope.GetOwner().GetIncarnation() != a.cfg.Self.Incarnation
	byCommand := record.LeftByCommand(a.Record.Envelope, a.cfg.Self.Node, true) // a running sync resumes its own batches
	// Do not resume the batch on its own after a state store rollback. Its record may be out of date and lack a result
	// that the parent sync has already recorded.
	waitsForRequest := a.cfg.OnDemand || byCommand
	held := a.cfg.RolledBack() || (inherited && waitsForRequest)
	a.report(batch.Recovered{Record: rec, Held: held})
	return nil
}

// Encode implements entity.Logic.
func (a *batchActor) Encode() (proto.Message, error) {
	updateRecord(a.body, &a.state.Record)
	return a.body, nil
}

// OnIdle implements entity.Logic.
func (a *batchActor) OnIdle() (bool, time.Time) { return a.state.Idle(time.Now()) }

// OnStop implements entity.Logic.
func (a *batchActor) OnStop(ctx actor.Context) {
	entity.StopTimers(a.timer)
	a.releaseSlot(ctx)
	for _, to := range append(a.deleters, a.explainers...) {
		owner.Refuse(ctx, to, record.OutcomeUnknown(a.At.ID))
	}
	a.deleters = nil
	a.explainers = nil
}

// OnRequest implements entity.Logic.
func (a *batchActor) OnRequest(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	ev, err := a.eventOf(r)
	if err != nil {
		return err
	}
	if err := a.apply(ev); err != nil {
		err.Subject = a.At.ID
		return err
	}
	switch {
	case !a.state.Exists():
		a.Answer(to, nil)
	case r.Op == message.OpDelete:
		a.deleters = append(a.deleters, to)
	case r.Op == message.OpExplain && a.slot != nil:
		a.explainers = append(a.explainers, to) // onExplanation responds
		ctx.Request(a.cfg.Admission, &admission.Explain{ID: a.At.ID})
	default:
		// Capture the status now, so that the response does not report a final state that is not persisted yet.
		status := encodeStatus(a.status())
		a.Answer(to, func() proto.Message { return status })
	}
	return nil
}

// eventOf decodes a request into an event. If the request creates the batch, its body is saved in a.body.
func (a *batchActor) eventOf(r *message.EntityRequest) (batch.Event, *errcode.Error) {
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
		rec, err := decodeRecord(a.At, body, a.cfg.Records.Sealer)
		if !a.state.Exists() {
			if err != nil {
				return nil, record.Quarantined(a.At, err)
			}
			a.body = body
		}
		return batch.Create{Record: rec}, nil
	}
	return nil, entity.Unreadable(r.Op)
}

// OnResult implements entity.Logic.
func (a *batchActor) OnResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case tickDue:
		if a.state.Exists() {
			a.report(batch.Tick{Restriction: a.restriction()})
		}
	case *connectionsTaken:
		a.onAdmission(ctx, msg)
	case batch.SmallDone:
		a.onSmallDone(ctx, msg.Index)
		a.report(msg)
	case batch.PlanRead:
		msg.Restriction = a.restriction()
		a.report(msg)
	case batch.Event:
		a.report(msg)
	default:
		owner.ReportUnknown(ctx, msg)
	}
}

// report applies an event that cannot be rejected.
func (a *batchActor) report(ev batch.Event) { _ = a.apply(ev) }

func (a *batchActor) restriction() string { return a.cfg.Restriction(&a.state.Spec.Template) }
