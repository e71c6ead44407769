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

// row is what a shard knows about the actor of a record, whatever the kind of the record.
// [transferRow] and [entityRow] embed it.
type row struct {
	pid        *actor.PID        // nil while there is no actor
	sent       int               // the sequence number of the last request; an idle actor that has seen it may be passivated
	stopping   bool              // the actor was told to stop
	stashed    []message.Stashed // requests that are stashed until it has stopped
	pins       bool              // a planned move is waiting for the actor; see handoff.go
	crashes    int               // consecutive crashes
	fault      *errcode.Error    // if set, why no actor can be started
	otherOwner *ownership.Owner  // if set, the process that still owns the record; see [ownership.Claims]
}

// anyRow is a *transferRow or an *entityRow.
type anyRow interface {
	common() *row
	// id returns the qualified id of the record.
	id() string
	address() record.Address
}

func (r *row) common() *row { return r }

// rows yields the rows of all records of the shard.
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

// isUsable reports whether this node may work on the record.
func (r *row) isUsable() bool { return r.fault == nil && r.otherOwner == nil }

// isActive reports whether the record has an actor that was not told to stop.
func (r *row) isActive() bool { return r.pid != nil && !r.stopping }

// refusal returns why a request cannot be delivered to the actor of a record.
func (s *shard) refusal(of anyRow) *errcode.Error {
	switch r := of.common(); {
	case r.fault != nil:
		return r.fault
	case r.otherOwner != nil:
		return record.OwnedElsewhere(s.cfg.Alone, of.id())
	}
	return record.NotHere(of.id())
}

// mayStart reports whether a record needs an actor to handle a request, and may have one.
func (s *shard) mayStart(r *row) bool { return r.pid == nil && !s.leaving && r.isUsable() }

// spawn starts the actor of a record.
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
		s.askActor(ctx, of) // or else a task would begin its attempt
	}
}

// onTerminated handles the end of an actor. Held requests start another one.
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

// send sends a request to the actor.
func (r *row) send(ctx actor.Context, msg any, sender *actor.PID) {
	r.sent++
	ctx.RequestWithCustomSender(r.pid, &message.Numbered{Number: r.sent, Message: msg}, sender)
}

// stash keeps a request until the actor has stopped.
func (r *row) stash(msg any, sender *actor.PID) {
	r.stashed = append(r.stashed, message.Stashed{Message: msg, Sender: sender})
}

// isIdle reports whether an actor that reported being idle has received no request since.
func (r *row) isIdle(ctx actor.Context, lastSeen int) bool {
	return r.isActive() && r.pid.Equal(ctx.Sender()) && r.sent == lastSeen
}

// stop stops the actor without handling its pending messages.
func (r *row) stop(ctx actor.Context) {
	r.stopping = true
	ctx.Stop(r.pid)
}

// poison stops the actor after its pending messages.
func (r *row) poison(ctx actor.Context) {
	r.stopping = true
	ctx.Poison(r.pid)
}

// unstash returns the held requests.
func (r *row) unstash() []message.Stashed {
	held := r.stashed
	r.stashed = nil
	return held
}
