package warmactor

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
	"godwit/transfer/warm"
)

// warmActor runs one warm set. It holds only the set's state and the handles of running effects.
type warmActor struct {
	*entity.Shell
	cfg *Config
	log *slog.Logger
	set warm.Set
	// body is the encoded state from the last Persist effect, or nil if the set does not exist.
	body *recordpb.WarmSet
	// lastWrite is the most recently queued write if later changes can still be merged into it, and nil otherwise.
	// writing is the state that is currently being written.
	lastWrite *write
	writing   *recordpb.WarmSet
	// message is kept to preserve any unknown protobuf fields written by newer releases.
	message *recordpb.WarmState
	// check is the context created by the last BeginCheck effect, and endCheck cancels it.
	check    context.Context
	endCheck context.CancelFunc
	// timer and checkpoint are the timers for the WakeAt and CheckpointAt effects.
	timer, checkpoint *time.Timer
}

// stopFailed reports that a Stop effect failed.
type stopFailed struct{ err error }

// New returns the actor for a warm set.
func New(cfg *Config, start entity.Start) actor.Actor {
	a := &warmActor{cfg: cfg, log: cfg.Logger.With(slog.String("set", start.At.ID))}
	a.Shell = entity.New(cfg.Config, start, a)
	return a
}

// apply passes an event to the state machine, and starts or queues the effects. request is the request that caused the
// event, if any.
func (a *warmActor) apply(ctx actor.Context, ev warm.Event, request message.Stashed) *errcode.Error {
	c := warm.Context{Now: time.Now(), Identify: backend.Identify, Fits: a.fits}
	before := a.set.Spec
	set, effects, err := warm.Apply(a.set, ev, c)
	a.set = set
	w := &work{Config: a.cfg, spec: set.Spec, log: a.log}
	if !set.Exists() { // removing old versions needs the deleted set's settings
		w.spec = before
	}
	for _, effect := range effects {
		a.dispatch(ctx, effect, w, request)
	}
	return err
}

// report applies an event that cannot be rejected.
func (a *warmActor) report(ctx actor.Context, ev warm.Event) { _ = a.apply(ctx, ev, message.Stashed{}) }

func (a *warmActor) seal(s *warm.State) *recordpb.WarmSet {
	body, err := record.SealWarmSet(s, a.message, a.cfg.Records.Sealer)
	if err != nil {
		panic(err)
	}
	return body
}

func (a *warmActor) fits(s *warm.State, room int) bool {
	return proto.Size(a.seal(s))+room <= storage.MaxRecordSize
}

// Load implements entity.Logic.
func (a *warmActor) Load(ctx actor.Context, body []byte) error {
	a.OnStop(ctx)
	a.set = warm.Set{Name: a.At.ID}
	a.message = &recordpb.WarmState{}
	a.body = nil
	a.lastWrite = nil
	if body == nil {
		return nil
	}
	a.body = &recordpb.WarmSet{}
	if proto.Unmarshal(body, a.body) != nil {
		return errors.New("cannot decode record")
	}
	state, err := record.OpenWarmSet(a.body, a.At.ID, a.message, a.cfg.Records.Sealer)
	if err != nil {
		return err
	}
	a.report(ctx, warm.Recovered{State: state})
	return nil
}

// Encode implements entity.Logic.
func (a *warmActor) Encode() (proto.Message, error) { return a.writing, nil }

// OnIdle implements entity.Logic.
func (a *warmActor) OnIdle() (bool, time.Time) { return a.set.Idle() }

// OnStop implements entity.Logic.
func (a *warmActor) OnStop(actor.Context) { entity.StopTimers(a.timer, a.checkpoint) }

// OnRequest implements entity.Logic.
func (a *warmActor) OnRequest(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	ev, err := a.eventOf(r)
	if err != nil {
		return err
	}
	return a.apply(ctx, ev, message.Stashed{Message: r, Sender: to})
}

func (a *warmActor) eventOf(r *message.EntityRequest) (warm.Event, *errcode.Error) {
	switch r.Op {
	case message.OpRun:
		return warm.RunNow{}, nil
	case message.OpDelete:
		return warm.Delete{}, nil
	case message.OpCreate, message.OpChange:
		var call recordpb.WarmSetChange
		if e := entity.Decode(r, &call); e != nil {
			return nil, e
		}
		spec, secret, err := record.OpenWarmSetChange(&call, a.At.ID, a.cfg.Records.Sealer)
		if err != nil {
			return nil, backend.AsError(err)
		}
		return warm.Configure{
			Spec:    spec,
			Secret:  secret,
			Replace: r.Op == message.OpChange,
			Same:    a.set.Exists() && record.SameWarmSet(&spec, &a.set.Spec),
		}, nil
	}
	return nil, entity.Unreadable(r.Op)
}

// OnResult implements entity.Logic.
func (a *warmActor) OnResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case stopFailed:
		a.Refuse(ctx, backend.AsError(msg.err))
		a.Reload(ctx)
	case clock.Jumped:
		a.report(ctx, warm.Tick{})
	case warm.Event:
		a.report(ctx, msg)
	default:
		owner.ReportUnknown(ctx, msg)
	}
}
