package entity

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
)

// Logic implements one kind of entity. Its methods mirror those of [owner.Logic], but the [Shell] reads and writes the
// record. The methods are never called concurrently, so they need no locks. They must not block.
type Logic interface {
	// Load decodes the record's body, which is nil if the record does not exist.
	Load(ctx actor.Context, body []byte) error
	// OnRequest handles a request. Unless it returns an error, it must respond, now or later.
	OnRequest(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error
	// OnResult handles the result of a goroutine or a timer, or [clock.Jumped].
	OnResult(ctx actor.Context, msg any)
	// Execute starts the next queued effect.
	Execute(ctx actor.Context, effect any)
	// Encode returns the body to write to the record.
	Encode() (proto.Message, error)
	// OnIdle reports whether the entity is idle until the next request. If until is not zero, the entity must be
	// reactivated at that time.
	OnIdle() (yes bool, until time.Time)
	// OnStop is called when the actor stops or loses ownership of its record, possibly more than once. It stops timers,
	// frees resources, and rejects pending requests.
	OnStop(ctx actor.Context)
}

// Shell is the actor for an entity. The type that implements [Logic] embeds it.
type Shell struct {
	*owner.Actor
	Start
	// Record is the record as it was last read or written.
	Record *record.Entity
	// Read is the function that loads the record. A Logic may replace it before the actor starts.
	Read func(context.Context, record.Address) (*record.Entity, *errcode.Error)

	cfg   *Config
	logic Logic
	// lister is the sender of the last request if that request came from a listing of entities. shown caches the
	// response for later listings, until the entity's next activity.
	lister *actor.PID
	shown  []byte
	// reporter is set once the record is loaded, if the logic is a [HealthReporter]. health is the last value reported.
	reporter HealthReporter
	health   Health
}

// ownerLogic adapts a [Logic] to [owner.Logic]. It is a separate type so that a Logic that embeds Shell does not
// inherit methods whose names clash with its own.
type ownerLogic struct{ *Shell }

// New returns an actor that runs logic.
func New(cfg *Config, start Start, logic Logic) *Shell {
	e := &Shell{Start: start, Read: cfg.Records.ReadEntity, cfg: cfg, logic: logic}
	e.Actor = owner.New(start.At.ID, ownerLogic{e}, cfg.NewScope)
	return e
}

type (
	recordLoaded struct {
		rec *record.Entity
		err *errcode.Error
		// owner is set if another live process still owns the record.
		owner ownership.Owner
	}
	recordSaved struct {
		env *recordpb.Envelope
		ver storage.Version
		err error
	}
	// Save is the effect that writes the record. Later effects wait for it.
	Save struct{}
	// Forget is the effect that deletes the record. Later effects wait for it.
	Forget struct{}
)

// Receive implements actor.Actor.
func (e *Shell) Receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *Reread:
		e.Reload(ctx)
	case *Changed:
		// A write in progress finds out whether it is based on the newest record.
		if !e.Owns() {
			e.Reload(ctx)
		} else if !e.cfg.Self.Holds(e.Record.Envelope) && !e.Awaits() {
			e.logic.OnStop(ctx)
			e.Reload(ctx)
		}
	default:
		e.Actor.Receive(ctx)
		e.reportHealth(ctx)
	}
}

// MustClaim reports whether the entity must save its record before it acts, because a sibling may have loaded it too.
func (e *Shell) MustClaim() bool { return e.cfg.HasSiblings && !e.cfg.Self.Holds(e.Record.Envelope) }

// Load implements owner.Logic.
func (e ownerLogic) Load(ctx actor.Context) {
	e.Go(ctx, func(c context.Context) any {
		msg := &recordLoaded{}
		msg.rec, msg.err = e.Read(c, e.At)
		if msg.err == nil {
			msg.owner = e.cfg.OtherOwner(c, msg.rec.Envelope)
		}
		return msg
	})
}

// onLoaded starts the entity from its loaded record, unless another process still owns the record. This node is
// recorded as the new owner the next time it writes the record.
func (e *Shell) onLoaded(ctx actor.Context, msg *recordLoaded) {
	err := msg.err
	switch {
	case err != nil:
	case msg.owner != ownership.Nobody:
		// Reject requests instead of buffering them until the record is free, because the other owner may keep running
		// indefinitely. Some requests may already be on their way to this actor.
		e.Close(ctx, record.OwnedElsewhere(e.cfg.Alone, e.At.ID))
		ctx.Send(e.Reports, &Owned{At: e.At, Owner: msg.owner})
		return
	default:
		e.Record = msg.rec
		if cause := e.logic.Load(ctx, msg.rec.Body); cause != nil {
			err = record.Unreadable(e.At, cause)
		}
	}
	if err != nil {
		e.Close(ctx, err)
		ctx.Send(e.Reports, &Faulty{At: e.At, Err: err})
		return
	}
	if e.WasUnreadable {
		ctx.Send(e.Reports, &Readable{At: e.At})
	}
	e.reporter, _ = e.logic.(HealthReporter)
	e.Own(ctx)
}

// OnRequest implements owner.Logic.
func (e ownerLogic) OnRequest(ctx actor.Context, request any, sender *actor.PID) {
	if _, jumped := request.(clock.Jumped); jumped {
		e.OnResult(ctx, request)
		return
	}
	e.Dispatch(ctx, request, sender)
}

// Dispatch passes a request to the logic, and responds with the error if it fails.
func (e *Shell) Dispatch(ctx actor.Context, request any, sender *actor.PID) {
	r, ok := request.(*message.EntityRequest)
	if !ok {
		owner.ReportUnknown(ctx, request)
		return
	}
	e.lister = nil
	e.shown = nil
	if r.Listed {
		e.lister = sender
	}
	if err := e.logic.OnRequest(ctx, r, sender); err != nil {
		owner.Refuse(ctx, sender, err)
	}
}

// Decode parses the body of a request.
func Decode(r *message.EntityRequest, into proto.Message) *errcode.Error {
	if proto.Unmarshal(r.Body, into) != nil {
		return Unreadable(r.Op)
	}
	return nil
}

// Unreadable returns the error for a request that this version does not understand.
func Unreadable(op string) *errcode.Error {
	return errcode.Errorf(errcode.Internal, "operation %q is not supported by this version", op)
}

// Execute implements owner.Logic.
func (e ownerLogic) Execute(ctx actor.Context, effect any) {
	e.shown = nil
	switch effect.(type) {
	case Save:
		e.save(ctx, false)
	case Forget:
		e.forget(ctx)
	default:
		e.logic.Execute(ctx, effect)
	}
}

// OnResult implements owner.Logic.
func (e ownerLogic) OnResult(ctx actor.Context, msg any) {
	e.shown = nil
	switch msg := msg.(type) {
	case *recordLoaded:
		e.onLoaded(ctx, msg)
	case *recordSaved:
		e.onSaved(ctx, msg)
	default:
		e.logic.OnResult(ctx, msg)
	}
}

// OnIdle implements owner.Logic.
func (e ownerLogic) OnIdle(ctx actor.Context, lastSeen int) {
	if idle, until := e.logic.OnIdle(); idle && e.mustRelease() {
		e.save(ctx, true)
	} else if idle {
		ctx.Request(e.Reports, &Idle{
			At:             e.At,
			LastSeen:       lastSeen,
			Absent:         e.Record.Version == "",
			Until:          until,
			Version:        e.Record.Version,
			Shown:          e.shown,
			NeedsAttention: e.reporter != nil && e.reporter.Attention() != nil,
		})
	}
}

// mustRelease reports whether an idle entity must give up its record. A sync runs with the settings of its command, so
// the next run belongs to whichever command asks for it.
func (e *Shell) mustRelease() bool {
	ofSync := e.At.Kind == record.KindSync || e.At.Kind == record.KindBatch
	return ofSync && e.cfg.Records.Role == recordpb.Owner_COMMAND && e.cfg.HasSiblings && !e.MustClaim()
}

// OnStop implements owner.Logic.
func (e ownerLogic) OnStop(ctx actor.Context) {
	e.logic.OnStop(ctx)
	e.Refuse(ctx, record.OutcomeUnknown(e.At.ID))
}

// Answer responds to a request once all pending effects are done. The response is the result of show, or an empty
// success if show is nil.
func (e *Shell) Answer(to *actor.PID, show func() proto.Message) {
	e.Queue(owner.Reply{
		To: to,
		Make: func() *message.Result {
			if show == nil {
				return &message.Result{}
			}
			shown := show()
			e.cfg.Records.Reseal(e.At.Key(), shown)
			body, err := proto.Marshal(shown)
			if err != nil {
				panic(err)
			}
			if to == e.lister {
				e.shown = body
			}
			return &message.Result{Body: body}
		},
	})
}

// save persists the current state. It coalesces all queued writes, up to the first queued deletion.
func (e *Shell) save(ctx actor.Context, releasing bool) {
	end := slices.Index(e.Pending, any(Forget{}))
	if end < 0 {
		end = len(e.Pending)
	}
	later := e.Pending[end:]
	e.Pending = append(slices.DeleteFunc(e.Pending[:end:end], func(next any) bool { return next == any(Save{}) }), later...)
	body, err := e.logic.Encode()
	if err != nil {
		panic(err)
	}
	writer := e.cfg.Records.Writer(e.cfg.Self.Record())
	writer.Released = releasing
	raw, env, err := e.Record.Encode(body, writer)
	if err != nil {
		panic(err)
	}
	key := e.Record.Key
	version := e.Record.Version
	e.Await(ctx, func(c context.Context) any {
		ver, err := e.cfg.Records.Write(c, key, version, raw)
		return &recordSaved{env: env, ver: ver, err: err}
	})
}

func (e *Shell) onSaved(ctx actor.Context, msg *recordSaved) {
	if msg.err != nil {
		// Another process owns the record, or this actor is stopping. Drop the pending effects, since they depend on
		// state that was not persisted.
		e.cfg.Logger.Warn("record was taken over by another process", slog.String("entity", e.At.String()))
		e.Lose(ctx, record.NotHere(e.At.ID))
		e.logic.OnStop(ctx)
		ctx.Send(e.Reports, &Lost{At: e.At})
		return
	}
	if (e.Record.Version == "") != (msg.ver == "") {
		ctx.Send(e.cfg.Lists, &Listed{At: e.At, Gone: msg.ver == ""})
	}
	e.Record.Wrote(msg.env, msg.ver)
}

// forget deletes the record. Later requests see the entity as nonexistent.
func (e *Shell) forget(ctx actor.Context) {
	key := e.Record.Key
	version := e.Record.Version
	e.Await(ctx, func(c context.Context) any {
		err := e.cfg.Records.Delete(c, key, version)
		return &recordSaved{env: &recordpb.Envelope{}, err: err}
	})
}

// ExpiresAt returns the time at which a finished entity is deleted.
func (e *Shell) ExpiresAt(finished time.Time) time.Time {
	return e.Expiry.At(finished, time.Now(), e.cfg.Retention)
}

// Reschedule stops the given timer and returns a new one that delivers msg to the Logic after a delay.
func (e *Shell) Reschedule(ctx actor.Context, earlier *time.Timer, after time.Duration, msg any) *time.Timer {
	StopTimers(earlier)
	return e.Later(ctx, after, msg)
}

// StopTimers stops the given timers, skipping any that are nil.
func StopTimers(timers ...*time.Timer) {
	for _, t := range timers {
		if t != nil {
			t.Stop()
		}
	}
}

// ETag returns the record's ETag.
func (e *Shell) ETag() string { return e.Record.ETag() }
