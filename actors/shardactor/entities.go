package shardactor

import (
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/batchactor"
	"godwit/actors/completionactor"
	"godwit/actors/groupactor"
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/record"
	"godwit/actors/syncactor"
	"godwit/actors/taskactor"
	"godwit/actors/warmactor"
)

// entityRow is a shard's row for an entity, such as a group or a task. Each entity gets an actor when the shard is
// loaded, unless a summary shows that it is finished.
type entityRow struct {
	row
	at     record.Address
	absent bool          // the entity does not exist
	timer  *time.Timer   // activates the entity when it next has something to do
	expiry record.Expiry // shared with the actor
	shown  []byte        // the cached list response while the entity has no actor, or nil
}

func (r *entityRow) id() string { return r.at.ID }

func (r *entityRow) address() record.Address { return r.at }

type (
	// entityDue activates an entity whose wake time has come.
	entityDue struct{ at record.Address }
	// entityReload makes an entity's actor reload its record after another owner wrote it.
	entityReload struct{ at record.Address }
)

// findOrAdd returns an entity's row, creating it if necessary.
func (s *shard) findOrAdd(at record.Address) *entityRow {
	r := s.entities[at]
	if r == nil {
		r = &entityRow{at: at}
		s.entities[at] = r
	}
	return r
}

// start starts an entity's actor.
func (s *shard) start(ctx actor.Context, r *entityRow) {
	if !s.mayStart(&r.row) {
		return
	}
	r.shown = nil
	cfg := s.cfg
	start := entity.Start{At: r.at, Reports: ctx.Self(), Expiry: &r.expiry}
	_, start.WasUnreadable = s.unreadable[r.at]
	s.spawn(ctx, r, r.at.Kind, func() actor.Actor { return cfg.newEntity(start) })
}

// newEntity returns a new actor of the right type for an entity.
func (c *Config) newEntity(start entity.Start) actor.Actor {
	switch start.At.Kind {
	case record.KindCompletion:
		return completionactor.New(c.Completions, start)
	case record.KindGroup:
		return groupactor.New(c.Groups, start)
	case record.KindSync:
		return syncactor.New(c.Syncs, start)
	case record.KindBatch:
		return batchactor.New(c.Syncs.Config, start)
	case record.KindWarm:
		return warmactor.New(c.Warm, start)
	}
	return taskactor.New(c.Tasks, start)
}

func (s *shard) onEntityRequest(ctx actor.Context, msg *message.EntityRequest) {
	r := s.findOrAdd(msg.At)
	if msg.Listed && r.shown != nil {
		ctx.Respond(&message.Result{Body: r.shown})
		return
	}
	s.deliverEntity(ctx, r, msg, ctx.Sender())
}

// forgetShown drops the responses that the shard has cached for listing its idle entities. They may contain secrets
// encrypted with a key that is being retired.
func (s *shard) forgetShown() {
	for _, r := range s.entities {
		r.shown = nil
	}
}

func (s *shard) deliverEntity(ctx actor.Context, r *entityRow, msg any, sender *actor.PID) {
	if r.stopping {
		r.stash(msg, sender)
		return
	}
	s.start(ctx, r)
	if r.pid == nil || !r.isUsable() {
		owner.Refuse(ctx, sender, s.refusal(r))
		return
	}
	r.send(ctx, msg, sender)
}

// onEntityOwned makes an actor wait until the previous owner of its record has stopped. Until then, the previous owner
// could still respond to group members or run a task, because neither requires writing the record.
func (s *shard) onEntityOwned(ctx actor.Context, msg *entity.Owned) {
	if r := s.entities[msg.At]; r != nil && r.pid != nil {
		r.otherOwner = &msg.Owner
		s.checkOwnersLater(ctx)
		s.cfg.Logger.Info("waiting for the record's previous owner to stop",
			slog.String("entity", msg.At.String()), slog.String("owner", msg.Owner.Node))
	}
}

// onEntityIdle passivates an idle actor, unless another request was sent to it.
func (s *shard) onEntityIdle(ctx actor.Context, msg *entity.Idle) {
	r := s.entities[msg.At]
	if r == nil || !r.isIdle(ctx, msg.LastSeen) {
		return
	}
	r.crashes = 0
	r.stop(ctx)
	ctx.Send(s.cfg.Registry, &entity.Listed{At: msg.At, Gone: msg.Absent})
	r.absent = msg.Absent
	r.shown = msg.Shown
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

// reloadLater makes an actor reload its record after a delay.
func (s *shard) reloadLater(ctx actor.Context, at record.Address) {
	owner.SendLater(ctx, rereadDelay, &entityReload{at: at})
}

func (s *shard) onEntityReload(ctx actor.Context, msg *entityReload) {
	if r := s.entities[msg.at]; r != nil && r.isActive() {
		ctx.Send(r.pid, &entity.Reread{})
	}
}

// entityEnded cleans up after an entity's actor stops, and delivers the stashed requests.
func (s *shard) entityEnded(ctx actor.Context, r *entityRow, waiting []message.Stashed) {
	r.otherOwner = nil
	if r.absent && len(waiting) == 0 {
		delete(s.entities, r.at)
		s.stopMonitoring(r)
	}
	for _, h := range waiting {
		s.deliverEntity(ctx, r, h.Message, h.Sender)
	}
}

// stopMonitoring removes the metrics for a sync that was deleted, became unreadable or moved to another node. The
// sync's actor must not be running, or it could report the metrics again.
func (s *shard) stopMonitoring(r *entityRow) {
	if r.at.Kind == record.KindSync {
		s.cfg.Syncs.Meter.SyncHealth(r.at.ID, nil)
	}
}

// releaseGraces maps each record kind that saves state on shutdown to its grace period. A batch needs time to finish
// publishing its files. A task waits for its command, which is killed after 5 seconds.
var releaseGraces = map[record.Kind]time.Duration{
	record.KindBatch: owner.PublishGrace + 2*time.Second,
	record.KindTask:  12 * time.Second,
}

// stopEntities stops all non-transfer actors after they have drained their mailboxes, so that every request gets a
// response. A batch first saves its progress, so that a feed does not deliver its most recent files twice. A task first
// records its current attempt.
func (s *shard) stopEntities(ctx actor.Context, msg *message.StopAll) {
	for _, r := range s.entities {
		r.shown = nil
		r.schedule(ctx, time.Time{})
		switch {
		case !r.isActive():
		case releaseGraces[r.at.Kind] > 0:
			ctx.Send(r.pid, msg)
			r.timer = owner.SendLater(ctx, max(msg.Grace, releaseGraces[r.at.Kind]), &entity.Released{At: r.at})
		default:
			r.poison(ctx)
		}
	}
}

func (s *shard) onEntityReleased(ctx actor.Context, msg *entity.Released) {
	if r := s.entities[msg.At]; r != nil && r.isActive() {
		r.schedule(ctx, time.Time{})
		r.poison(ctx)
	}
}
