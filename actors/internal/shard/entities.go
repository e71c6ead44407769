package shard

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/batchactor"
	"godwit/actors/internal/entity"
	"godwit/actors/internal/groupactor"
	"godwit/actors/internal/message"
	"godwit/actors/internal/owner"
	"godwit/actors/internal/ownership"
	"godwit/actors/internal/syncactor"
	"godwit/actors/internal/warmactor"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// entityRow is a group or a task of the shard. Each gets an actor when the shard is loaded,
// unless a summary says that it has ended.
type entityRow struct {
	child
	at record.Address
	// owner is another node that still owns the record; the actor waits until that owner has ended.
	owner ownership.Owner
	// absent means that the entity does not exist.
	absent bool
	// timer starts the entity's actor when the entity has something to do.
	timer *time.Timer
	// expiry is shared with the actor.
	expiry record.Expiry
}

type (
	// entityDue starts the actor of a group or task that has something to do.
	entityDue struct{ at record.Address }
	// entityReload makes the actor read its record again after another owner has written it.
	entityReload struct{ at record.Address }
)

// receiveEntities handles messages about groups and tasks.
func (s *shard) receiveEntities(ctx actor.Context) bool {
	switch msg := ctx.Message().(type) {
	case *message.EntityRequest:
		s.onEntityRequest(ctx, msg)
	case *entity.Owned:
		s.onEntityOwned(ctx, msg)
	case *entity.Idle:
		s.onEntityIdle(ctx, msg)
	case *entity.Lost:
		s.reloadLater(ctx, msg.At)
	case *entityReload:
		s.onEntityReload(ctx, msg)
	case *entityDue:
		s.start(ctx, s.findOrAdd(msg.at))
	case *entity.Faulty:
		s.onEntityFaulty(ctx, msg)
	default:
		return false
	}
	return true
}

// findOrAdd returns the row of an entity, and adds it if necessary.
func (s *shard) findOrAdd(at record.Address) *entityRow {
	r := s.entities[at]
	if r == nil {
		r = &entityRow{at: at}
		s.entities[at] = r
	}
	return r
}

// start starts the actor of an entity.
func (s *shard) start(ctx actor.Context, r *entityRow) {
	if r.pid != nil || s.leaving || r.fault != nil {
		return
	}
	cfg := s.cfg
	start := entity.Start{At: r.at, Reports: ctx.Self(), Expiry: &r.expiry}
	s.spawn(ctx, &r.child, string(r.at.Kind)+"-"+r.at.ID, func() actor.Actor { return cfg.newEntity(start) })
}

// newEntity returns the actor for the kind of an entity.
func (c *Config) newEntity(start entity.Start) actor.Actor {
	switch start.At.Kind {
	case record.KindCompletion:
		return groupactor.NewCompletion(c.Groups, start)
	case record.KindGroup:
		return groupactor.NewGroup(c.Groups, start)
	case record.KindSync:
		return syncactor.New(c.Syncs, start)
	case record.KindBatch:
		return batchactor.New(c.Syncs.Config, start)
	case record.KindWarm:
		return warmactor.NewWarm(c.Warm, start)
	}
	return groupactor.NewTask(c.Groups, start)
}

func (s *shard) onEntityRequest(ctx actor.Context, msg *message.EntityRequest) {
	s.deliverEntity(ctx, s.findOrAdd(msg.At), msg, ctx.Sender())
}

func (s *shard) deliverEntity(ctx actor.Context, r *entityRow, msg any, sender *actor.PID) {
	switch {
	case r.stopping:
		r.hold(msg, sender)
		return
	case r.fault != nil:
		s.refuseEntity(ctx, sender, r.fault)
		return
	case r.owner != ownership.Nobody:
		s.refuseEntity(ctx, sender, record.OwnedElsewhere(s.cfg.Alone, r.at.ID))
		return
	}
	s.start(ctx, r)
	if r.pid == nil {
		s.refuseEntity(ctx, sender, record.NotHere(r.at.ID))
		return
	}
	r.send(ctx, msg, sender)
}

func (s *shard) refuseEntity(ctx actor.Context, sender *actor.PID, err *errcode.Error) {
	if sender != nil {
		ctx.Send(sender, &message.Result{Err: err})
	}
}

// onEntityOwned makes an entity wait until the previous owner of its record has ended. Until then,
// that owner could still respond to members or run a task, since neither requires writing the
// record.
func (s *shard) onEntityOwned(ctx actor.Context, msg *entity.Owned) {
	if r := s.entities[msg.At]; r != nil && r.pid != nil {
		r.owner = msg.Owner
		s.checkOwnersLater(ctx)
		s.cfg.Logger.Info("entity waits for its owner to end",
			slog.String("entity", msg.At.String()), slog.String("owner", msg.Owner.Node))
	}
}

// onEntityIdle stops an idle actor, unless it got another request.
func (s *shard) onEntityIdle(ctx actor.Context, msg *entity.Idle) {
	r := s.entities[msg.At]
	if r == nil || !r.isIdle(ctx, msg.LastSeen) {
		return
	}
	r.crashes = 0
	r.stop(ctx)
	ctx.Send(s.cfg.Registry, &entity.Listed{At: msg.At, Gone: msg.Absent})
	r.absent = msg.Absent
	s.summarizeEntity(r, msg)
	r.schedule(ctx, msg.Until)
}

// schedule sets the time at which an entity is woken.
func (r *entityRow) schedule(ctx actor.Context, until time.Time) {
	if r.timer != nil {
		r.timer.Stop()
		r.timer = nil
	}
	if until.IsZero() {
		return
	}
	r.timer = owner.SendLater(ctx, max(time.Until(until), minSweepInterval), &entityDue{at: r.at})
}

// reloadLater makes an actor read its record again later.
func (s *shard) reloadLater(ctx actor.Context, at record.Address) {
	owner.SendLater(ctx, rereadDelay, &entityReload{at: at})
}

func (s *shard) onEntityReload(ctx actor.Context, msg *entityReload) {
	if r := s.entities[msg.at]; r != nil && r.pid != nil && !r.stopping {
		ctx.Send(r.pid, &entity.Reread{})
	}
}

// onEntityFaulty stops an entity whose record is invalid. Requests for it are refused with the
// reason.
func (s *shard) onEntityFaulty(ctx actor.Context, msg *entity.Faulty) {
	r := s.entities[msg.At]
	if r == nil || r.pid == nil {
		return
	}
	s.cfg.Logger.Error("record set aside", slog.String("entity", msg.At.String()), slog.Any("error", msg.Err))
	r.fault = msg.Err
	r.poison(ctx)
}

// entityEnded handles the end of an actor. Held requests start another one.
func (s *shard) entityEnded(ctx actor.Context, pid *actor.PID) bool {
	for at, r := range s.entities {
		if !r.is(pid) {
			continue
		}
		r.pid, r.stopping, r.owner = nil, false, ownership.Nobody
		waiting := r.release()
		if r.absent && len(waiting) == 0 {
			delete(s.entities, at)
		}
		for _, h := range waiting {
			s.deliverEntity(ctx, r, h.Message, h.Sender)
		}
		return true
	}
	return false
}

// superviseEntity handles a panic. The actor restarts from its record after a growing delay, and is
// abandoned after owner.CrashLimit crashes.
func (s *shard) superviseEntity(sup actor.Supervisor, child *actor.PID, reason any) bool {
	for _, r := range s.entities {
		if !r.is(child) {
			continue
		}
		if r.crashes++; r.crashes > owner.CrashLimit || s.leaving || r.stopping {
			r.fault, r.stopping = record.Quarantined(r.at.ID, fmt.Errorf("%v", reason)), true
			sup.StopChildren(child)
			return true
		}
		time.AfterFunc(transfer.Backoff(r.crashes, s.cfg.Random()), panics.Guard(s.scope, func() { sup.RestartChildren(child) }))
		return true
	}
	return false
}

// stopEntities stops all entities after their pending messages, which would otherwise get no
// response.
func (s *shard) stopEntities(ctx actor.Context) {
	for _, r := range s.entities {
		r.schedule(ctx, time.Time{})
		if r.at.Kind == record.KindSync {
			s.cfg.Syncs.Meter.SyncDeadline(r.at.ID, time.Time{}) // the next owner reports it
		}
		if r.pid != nil && !r.stopping {
			r.poison(ctx)
		}
	}
}
