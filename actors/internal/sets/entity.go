package sets

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/admission"
	"godwit/actors/internal/message"
	"godwit/actors/internal/owner"
	"godwit/actors/internal/ownership"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer/errcode"
)

// logic is the behavior of one kind of entity. The actor calls its methods one at a time, so they
// must not block and need no locks.
type logic interface {
	// load loads the record's body, nil if there is none.
	load(ctx actor.Context, body []byte) error
	// onRequest handles a request. Unless it returns an error, it must respond, now or later.
	onRequest(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error
	// onResult handles the result of a goroutine or a timer.
	onResult(ctx actor.Context, msg any)
	// execute executes a pending effect.
	execute(ctx actor.Context, effect any)
	// encode returns the body to write to the record.
	encode() (proto.Message, error)
	// idle reports whether there is nothing to do before the next request, or before until if that
	// is not zero.
	idle() (yes bool, until time.Time)
	// stopped stops timers, and refuses requests that still wait for a response.
	stopped(ctx actor.Context)
}

// entity is the common part of all kinds.
type entity struct {
	*owner.Actor
	Start
	cfg   *Config
	logic logic
	rec   *record.Entity
}

type (
	recordLoaded struct {
		rec *record.Entity
		err *errcode.Error
		// owner is another owner that still has the record and has not ended.
		owner ownership.Owner
	}
	recordSaved struct {
		env *recordpb.Envelope
		ver storage.Version
		err error
	}
	// save writes the record, and forgetRecord deletes it. Pending effects wait for either.
	save         struct{}
	forgetRecord struct{}
)

// Receive implements actor.Actor.
func (e *entity) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *Reread:
		e.Reload(ctx)
	case *admission.Granted, *admission.ConnectionsChanged, *admission.Preempt:
		if e.Owns() {
			e.logic.onResult(ctx, msg)
			e.Step(ctx)
		}
	default:
		e.Actor.Receive(ctx)
	}
}

// Load implements owner.Logic.
func (e *entity) Load(ctx actor.Context) {
	e.Go(ctx, func(c context.Context) any {
		msg := &recordLoaded{}
		msg.rec, msg.err = e.cfg.Records.ReadEntity(c, e.At)
		if msg.err == nil {
			msg.owner = e.cfg.OtherOwner(c, msg.rec.Envelope)
		}
		return msg
	})
}

// onLoaded starts the actor's work with the loaded record, unless another owner has the record. The
// next write claims it.
func (e *entity) onLoaded(ctx actor.Context, msg *recordLoaded) {
	err := msg.err
	switch {
	case err != nil:
	case msg.owner != ownership.Nobody:
		e.Lose(ctx, record.OwnedElsewhere(e.cfg.Alone, e.At.ID))
		ctx.Send(e.Reports, &Owned{At: e.At, Owner: msg.owner})
		return
	default:
		e.rec = msg.rec
		if cause := e.logic.load(ctx, msg.rec.Body); cause != nil {
			err = record.Quarantined(e.At.ID, cause)
		}
	}
	if err != nil {
		e.Lose(ctx, err)
		ctx.Send(e.Reports, &Faulty{At: e.At, Err: err})
		return
	}
	e.Own(ctx)
}

// OnRequest implements owner.Logic.
func (e *entity) OnRequest(ctx actor.Context, request any, sender *actor.PID) {
	r, ok := request.(*message.EntityRequest)
	if !ok {
		return
	}
	if err := e.logic.onRequest(ctx, r, sender); err != nil {
		owner.Refuse(ctx, sender, err)
	}
}

// decode parses the body of a request.
func decode(r *message.EntityRequest, into proto.Message) *errcode.Error {
	if proto.Unmarshal(r.Body, into) != nil {
		return unreadable(r.Op)
	}
	return nil
}

func unreadable(op string) *errcode.Error {
	return errcode.Errorf(errcode.Internal, "this version does not understand %q", op)
}

// Execute implements owner.Logic.
func (e *entity) Execute(ctx actor.Context, effect any) {
	switch effect.(type) {
	case save:
		e.save(ctx)
	case forgetRecord:
		e.forget(ctx)
	default:
		e.logic.execute(ctx, effect)
	}
}

// OnResult implements owner.Logic.
func (e *entity) OnResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case *recordLoaded:
		e.onLoaded(ctx, msg)
	case *recordSaved:
		e.onSaved(ctx, msg)
	default:
		e.logic.onResult(ctx, msg)
	}
}

// OnIdle implements owner.Logic.
func (e *entity) OnIdle(ctx actor.Context, lastSeen int) {
	if idle, until := e.logic.idle(); idle {
		ctx.Request(e.Reports, &Idle{At: e.At, LastSeen: lastSeen, Absent: e.rec.Version == "", Until: until, Version: e.rec.Version})
	}
}

// OnStop implements owner.Logic.
func (e *entity) OnStop(ctx actor.Context) {
	e.logic.stopped(ctx)
	e.Refuse(ctx, record.OutcomeUnknown(e.At.ID))
}

// answer responds to a request after all pending effects, with the result of show or, if that is
// nil, with success.
func (e *entity) answer(to *actor.PID, show func() proto.Message) {
	e.Queue(owner.Reply{To: to, Make: func() *message.Result {
		if show == nil {
			return &message.Result{}
		}
		body, err := proto.Marshal(show())
		if err != nil {
			panic(err)
		}
		return &message.Result{Body: body}
	}})
}

// save writes the record with the current state. This one write covers all queued writes, up to a
// queued deletion of the record, if any.
func (e *entity) save(ctx actor.Context) {
	end := slices.Index(e.Pending, any(forgetRecord{}))
	if end < 0 {
		end = len(e.Pending)
	}
	later := e.Pending[end:]
	e.Pending = append(slices.DeleteFunc(e.Pending[:end:end], func(next any) bool { return next == any(save{}) }), later...)
	body, err := e.logic.encode()
	if err != nil {
		panic(err)
	}
	raw, env, err := e.rec.Encode(body, e.cfg.Self.Record())
	if err != nil {
		panic(err)
	}
	key, version := e.rec.Key, e.rec.Version
	e.Await(ctx, func(c context.Context) any {
		ver, err := e.cfg.Records.Write(c, key, version, raw)
		return &recordSaved{env: env, ver: ver, err: err}
	})
}

func (e *entity) onSaved(ctx actor.Context, msg *recordSaved) {
	if msg.err != nil {
		// Another owner has the record, or this actor is being stopped. The pending effects were
		// based on a state that is not recorded.
		e.cfg.Logger.Warn("record lost to another owner", slog.String("entity", e.At.String()))
		e.Lose(ctx, record.NotHere(e.At.ID))
		if b, ok := e.logic.(*batchLogic); ok {
			b.stopped(ctx) // frees its slot
		}
		ctx.Send(e.Reports, &Lost{At: e.At})
		return
	}
	if (e.rec.Version == "") != (msg.ver == "") {
		ctx.Send(e.cfg.Lists, &Listed{At: e.At, Gone: msg.ver == ""})
	}
	e.rec.Wrote(msg.env, msg.ver)
}

// forget deletes the record. Later requests find no entity.
func (e *entity) forget(ctx actor.Context) {
	key, version := e.rec.Key, e.rec.Version
	e.Await(ctx, func(c context.Context) any {
		err := e.cfg.Records.Delete(c, key, version)
		return &recordSaved{env: &recordpb.Envelope{}, err: err}
	})
}

// expiresAt returns when an ended entity is deleted.
func (e *entity) expiresAt(finished time.Time) time.Time {
	return e.Expiry.At(finished, time.Now(), e.cfg.Retention)
}

// later passes a message to the logic after a delay, and stops an earlier timer.
func (e *entity) later(ctx actor.Context, earlier *time.Timer, after time.Duration, msg any) *time.Timer {
	stopTimers(earlier)
	return e.Later(ctx, after, msg)
}

// stopTimers stops timers, which may be nil.
func stopTimers(timers ...*time.Timer) {
	for _, t := range timers {
		if t != nil {
			t.Stop()
		}
	}
}

// etag returns the ETag of the record.
func (e *entity) etag() string { return e.rec.ETag() }
