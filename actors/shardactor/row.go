package shardactor

import (
	"log/slog"
	"strconv"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/transfer/errcode"
)

// row is a shard's bookkeeping for one record's actor, regardless of the record's kind. [transferRow] and [entityRow]
// embed it.
type row struct {
	pid        *actor.PID        // nil while there is no actor
	sent       int               // the sequence number of the last request; an idle actor that has seen it may be passivated
	stopping   bool              // the actor was told to stop
	stashed    []message.Stashed // requests stashed until the actor has stopped
	pins       bool              // a planned move is waiting for the actor; see handoff.go
	crashes    int               // consecutive crashes
	fault      *errcode.Error    // if set, why no actor can be started
	otherOwner *ownership.Owner  // if set, the process that still owns the record; see [ownership.Claims]
}

// anyRow is a *transferRow or an *entityRow.
type anyRow interface {
	common() *row
	// id returns the record's namespace-qualified ID.
	id() string
	address() record.Address
}

func (r *row) common() *row { return r }

// rows yields all of the shard's rows.
func (s *shard) rows(yield func(*row) bool) {
	for _, t := range s.transfers {
		if !yield(&t.row) {
			return
		}
	}
	for _, e := range s.entities {
		if !yield(&e.row) {
			return
		}
	}
}

// isUsable reports whether the record has no fault and no other owner, so that this node may run it.
func (r *row) isUsable() bool { return r.fault == nil && r.otherOwner == nil }

// isActive reports whether the record has an actor that was not told to stop.
func (r *row) isActive() bool { return r.pid != nil && !r.stopping }

// refusal returns the error for a request that cannot be delivered to a record's actor.
func (s *shard) refusal(of anyRow) *errcode.Error {
	switch r := of.common(); {
	case r.fault != nil:
		return r.fault
	case r.otherOwner != nil:
		return record.OwnedElsewhere(s.cfg.Alone, of.id())
	}
	return record.NotHere(of.id())
}

// mayStart reports whether a new actor may be started for the record.
func (s *shard) mayStart(r *row) bool { return r.pid == nil && !s.leaving && r.isUsable() }

// spawn starts a record's actor.
func (s *shard) spawn(ctx actor.Context, of anyRow, kind record.Kind, produce actor.Producer) {
	r := of.common()
	s.spawned++
	name := string(kind) + "-" + of.id() + "." + strconv.Itoa(s.spawned)
	r.sent = 0
	r.stopping = false
	props := actor.PropsFromProducer(owner.LogCrashes(s.cfg.Logger, produce), actor.WithDispatcher(s.cfg.Pool))
	pid, err := ctx.SpawnNamed(props, name)
	if err != nil {
		s.cfg.Logger.Error("failed to start actor", slog.String("actor", name), slog.Any("error", err))
		return
	}
	r.pid = pid
	r.pins = false
	s.actors[pid.Id] = of
	if s.isClosed() {
		s.askActor(ctx, of) // otherwise a task would start its attempt
	}
}

// onTerminated cleans up after a child actor stops. Stashed requests start a new one.
func (s *shard) onTerminated(ctx actor.Context, msg *actor.Terminated) {
	if of, ok := s.actors[msg.Who.Id]; ok {
		delete(s.actors, msg.Who.Id)
		r := of.common()
		r.pid = nil
		r.stopping = false
		switch of := of.(type) {
		case *transferRow:
			s.transferEnded(ctx, of, r.unstash())
		case *entityRow:
			s.entityEnded(ctx, of, r.unstash())
		}
	}
	s.maybeLeave(ctx)
}

// send sends a request to the actor with the next sequence number.
func (r *row) send(ctx actor.Context, msg any, sender *actor.PID) {
	r.sent++
	ctx.RequestWithCustomSender(r.pid, &message.Numbered{Number: r.sent, Message: msg}, sender)
}

// stash buffers a request for later delivery.
func (r *row) stash(msg any, sender *actor.PID) {
	r.stashed = append(r.stashed, message.Stashed{Message: msg, Sender: sender})
}

// isIdle reports whether an actor that reported being idle has seen every request sent to it.
func (r *row) isIdle(ctx actor.Context, lastSeen int) bool {
	return r.isActive() && r.pid.Equal(ctx.Sender()) && r.sent == lastSeen
}

// stop stops the actor without handling its pending messages.
func (r *row) stop(ctx actor.Context) {
	r.stopping = true
	ctx.Stop(r.pid)
}

// poison stops the actor once it has handled its pending messages.
func (r *row) poison(ctx actor.Context) {
	r.stopping = true
	ctx.Poison(r.pid)
}

// unstash removes and returns the stashed requests.
func (r *row) unstash() []message.Stashed {
	held := r.stashed
	r.stashed = nil
	return held
}
