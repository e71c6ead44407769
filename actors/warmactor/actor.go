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
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/warm"
)

// logic is the actor of a warm set. Besides the state, it has only the handles of running effects.
type logic struct {
	*entity.Shell
	cfg *Config
	log *slog.Logger
	set warm.Set
	// body is the stored form of the last Persist; nil if the set does not exist.
	body *recordpb.WarmSet
	// lastWrite is the queued write that a Persist may share, or nil. writing is the body of the write
	// in progress.
	lastWrite *write
	writing   *recordpb.WarmSet
	// message preserves unknown fields written by later versions.
	message *recordpb.WarmState
	// check is the context of the last BeginCheck, and endCheck cancels it.
	check    context.Context
	endCheck context.CancelFunc
	// timer and checkpoint belong to WakeAt and CheckpointAt.
	timer, checkpoint *time.Timer
}

// stopFailed is the result of a Stop that has failed.
type stopFailed struct{ err error }

// New returns the actor of a warm set.
func New(cfg *Config, start entity.Start) actor.Actor {
	l := &logic{cfg: cfg, log: cfg.Logger.With(slog.String("set", start.At.ID))}
	l.Shell = entity.New(cfg.Config, start, l)
	return l
}

// apply passes an event to the state machine, and starts or queues the effects. The argument request
// is the source of the event, if that is a request.
func (l *logic) apply(ctx actor.Context, ev warm.Event, request message.Held) *errcode.Error {
	c := warm.Context{Now: time.Now(), Identify: backend.Identify, Fits: l.fits}
	before := l.set.Spec
	set, effects, err := warm.Apply(l.set, ev, c)
	l.set = set
	w := &work{Config: l.cfg, spec: set.Spec, log: l.log}
	if !set.Exists() { // old versions are removed with the settings of the deleted set
		w.spec = before
	}
	for _, effect := range effects {
		l.dispatch(ctx, effect, w, request)
	}
	return err
}

// report applies an event that is never refused.
func (l *logic) report(ctx actor.Context, ev warm.Event) { _ = l.apply(ctx, ev, message.Held{}) }

func (l *logic) seal(s *warm.State) *recordpb.WarmSet {
	body, err := record.SealWarmSet(s, l.message, l.cfg.Records.Sealer)
	if err != nil {
		panic(err)
	}
	return body
}

func (l *logic) fits(s *warm.State, room int) bool {
	return proto.Size(l.seal(s))+room <= storage.MaxRecordSize
}

// Restore implements entity.Logic.
func (l *logic) Restore(ctx actor.Context, body []byte) error {
	l.Stopped(ctx)
	l.set = warm.Set{Name: l.At.ID}
	l.message = &recordpb.WarmState{}
	l.body = nil
	l.lastWrite = nil
	if body == nil {
		return nil
	}
	l.body = &recordpb.WarmSet{}
	if proto.Unmarshal(body, l.body) != nil {
		return errors.New("its record is not readable")
	}
	state, err := record.OpenWarmSet(l.body, l.At.ID, l.message, l.cfg.Records.Sealer)
	if err != nil {
		return err
	}
	l.report(ctx, warm.Recovered{State: state})
	return nil
}

// Encode implements entity.Logic.
func (l *logic) Encode() (proto.Message, error) { return l.writing, nil }

// Idle implements entity.Logic.
func (l *logic) Idle() (bool, time.Time) { return l.set.Idle() }

// Stopped implements entity.Logic.
func (l *logic) Stopped(actor.Context) { entity.StopTimers(l.timer, l.checkpoint) }

// HandleRequest implements entity.Logic.
func (l *logic) HandleRequest(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	ev, err := l.eventOf(r)
	if err != nil {
		return err
	}
	return l.apply(ctx, ev, message.Held{Message: r, Sender: to})
}

func (l *logic) eventOf(r *message.EntityRequest) (warm.Event, *errcode.Error) {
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
		spec, secret, err := record.OpenWarmSetChange(&call, l.At.ID, l.cfg.Records.Sealer)
		if err != nil {
			return nil, backend.AsError(err)
		}
		return warm.Configure{
			Spec:    spec,
			Secret:  secret,
			Replace: r.Op == message.OpChange,
			Same:    l.set.Exists() && record.SameWarmSet(&spec, &l.set.Spec),
		}, nil
	}
	return nil, entity.Unreadable(r.Op)
}

// HandleResult implements entity.Logic.
func (l *logic) HandleResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case stopFailed:
		l.Refuse(ctx, backend.AsError(msg.err))
		l.Reload(ctx)
	case warm.Event:
		l.report(ctx, msg)
	}
}
