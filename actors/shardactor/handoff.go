package shardactor

import (
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/record"
)

// A record pins its shard while it is running a job that cannot be resumed elsewhere. Only the record's actor knows
// this, so before a planned move the shard polls its actors until none of them pins it. There are two steps:
//
//  1. The shard waits for the jobs that were running when the move was requested. It keeps working as usual, since
//     otherwise one script could block all its other records for an hour.
//  2. The shard closes, so that nothing new starts, and waits for the jobs that started during the first step.
//     Otherwise a steady stream of such jobs would pin it forever.

// pinInterval is how often a shard that is about to move polls the actors whose jobs are blocking the move.
const pinInterval = 100 * time.Millisecond

// handoff tracks a planned move of the shard.
type handoff struct {
	step          handoffStep
	nodeStops     bool      // the move is part of the node's shutdown
	reroutedUntil time.Time // until then, the move ignores all pins
	balancedUntil time.Time // until then, the move does not wait for batches
	deniedSlots   []string  // transfers that were granted a slot while the shard was closed
}

type handoffStep int

const (
	handoffNone handoffStep = iota
	handoffOpen
	handoffClosed
	handoffReady // nothing pins the shard anymore; it stays closed
)

type (
	// startHandoff starts moving the shard to another node. The shard responds with a pinned message. If nodeStops is
	// set, the shard stops starting new jobs immediately, because the shutdown would interrupt them.
	startHandoff struct{ nodeStops bool }
	// cancelHandoff cancels a shard's move and lets it start jobs again, for example after the node is uncordoned. It
	// is ignored once the move has reached handoffReady.
	cancelHandoff struct{}
	// pinned tells the registry which jobs are keeping a shard from moving to another node. If there are none, the
	// shard may be released.
	pinned struct {
		shard int
		by    []record.Address
	}
	pinsDue struct{}
)

// isClosed reports whether the shard has stopped starting new jobs because it is about to move to another node.
func (s *shard) isClosed() bool { return s.handoff.step >= handoffClosed }

func (s *shard) onStartHandoff(ctx actor.Context, msg *startHandoff) {
	s.handoff.step = handoffOpen
	s.handoff.nodeStops = msg.nodeStops
	if msg.nodeStops {
		s.handoff.step = handoffClosed
	}
	s.askActors(ctx)
	owner.SendLater(ctx, pinInterval, &pinsDue{})
}

// onPins records whether an actor is blocking the shard's move. It ignores a late response to a query sent before the
// shard closed, because jobs may have started since then.
func (s *shard) onPins(ctx actor.Context, msg *message.Pins) {
	if of, ok := s.actors[ctx.Sender().Id]; ok && msg.Closed == s.isClosed() {
		of.common().pins = msg.Yes
	}
}

// isHandingOff reports whether a planned move is in progress.
func (s *shard) isHandingOff() bool {
	begun := s.handoff.step == handoffOpen || s.handoff.step == handoffClosed
	return begun && !s.leaving
}

func (s *shard) onCancelHandoff(ctx actor.Context) {
	if !s.isHandingOff() {
		return
	}
	s.handoff.step = handoffNone
	s.askActors(ctx) // notify them that the shard is open again
	for _, id := range s.handoff.deniedSlots {
		if t, ok := s.transfers[id]; ok {
			s.proceed(ctx, t)
		}
	}
	s.handoff.deniedSlots = nil
}

func (s *shard) onPinsDue(ctx actor.Context) {
	if !s.isHandingOff() {
		return
	}
	owner.SendLater(ctx, pinInterval, &pinsDue{})
	by := s.pinnedBy()
	if len(by) == 0 {
		return
	}
	ctx.Request(s.cfg.Registry, &pinned{shard: s.number, by: by})
	for _, of := range s.actors {
		if of.common().pins || s.isClosed() {
			s.askActor(ctx, of)
		}
	}
}

// advanceHandoff advances the shard's move to its next stage if no running job is blocking it.
func (s *shard) advanceHandoff(ctx actor.Context) {
	if s.handoff.step == handoffOpen && len(s.pinnedBy()) == 0 {
		s.handoff.step = handoffClosed
		s.askActors(ctx)
	}
	if s.handoff.step == handoffClosed && len(s.pinnedBy()) == 0 {
		s.handoff.step = handoffReady
		ctx.Request(s.cfg.Registry, &pinned{shard: s.number})
	}
}

func (s *shard) askActors(ctx actor.Context) {
	for _, of := range s.actors {
		s.askActor(ctx, of)
	}
}

// askActor asks an actor whether it is blocking the shard's move. The actor is assumed to be blocking until it
// responds.
func (s *shard) askActor(ctx actor.Context, of anyRow) {
	mayPin := slices.Contains([]record.Kind{record.KindTransfer, record.KindTask, record.KindBatch}, of.address().Kind)
	if r := of.common(); r.isActive() && mayPin {
		r.pins = true
		ctx.Request(r.pid, &message.AskPins{Closed: s.isClosed(), Moving: s.handoff.step != handoffNone})
	}
}

// pinnedBy returns the records that the move is waiting for. A rerouted shard waits for none: its stuck jobs can
// continue only on another node, and mayMove has already checked the others.
//
// A rebalancing move does not wait for a batch's small files, since the point is to let a faster node copy them.
// One slow node would otherwise double the time of a sync (TestUnevenNodesAndFiles in chaos/scaleout). Neither does
// a node that stops, because those files can be copied again.
func (s *shard) pinnedBy() (by []record.Address) {
	now := time.Now()
	if now.Before(s.handoff.reroutedUntil) {
		return nil
	}
	for _, of := range s.actors {
		skipsBatches := s.handoff.nodeStops || now.Before(s.handoff.balancedUntil)
		if of.address().Kind == record.KindBatch && skipsBatches {
			continue
		}
		if r := of.common(); r.pins && r.isActive() {
			by = append(by, of.address())
		}
	}
	return by
}
