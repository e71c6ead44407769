package shardactor

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/record"
)

// A planned move waits for the work that pins its shard: work that is running and cannot resume. Only the actor of a
// record knows whether it has such work, so the shard asks its actors until all deny it. It waits in two steps:
//
//  1. It waits for the work that was running when the move was ordered. The shard works as usual meanwhile, or else
//     one script would hold up all its other records for an hour.
//  2. It closes, which means that it starts nothing new, and waits for the work that has begun in the first step.
//     Otherwise a steady flow of such work would keep the shard for ever.

// pinInterval is how often a shard asks the actors that pin it.
const pinInterval = 100 * time.Millisecond

// departure is the step that a planned move has reached.
type departure int

const (
	staying departure = iota
	departingOpen
	departingClosed
	// departed means that nothing pins the shard any more. It stays closed.
	departed
)

type (
	// depart orders a planned move. The shard responds with pinned. nodeStops skips the first step, because the node
	// would have to interrupt the jobs that begin in it.
	depart struct{ nodeStops bool }
	// stay calls off a move, as after an uncordon, and opens the shard again. A shard that has departed ignores it.
	stay struct{}
	// pinned tells the registry which records a move waits for. If there are none, the shard may be released.
	pinned struct {
		shard int
		by    []record.Address
	}
	pinsDue struct{}
)

// isClosed reports whether the shard starts nothing new because it is about to move.
func (s *shard) isClosed() bool { return s.departure >= departingClosed }

// receiveDeparture handles the messages of a planned move.
func (s *shard) receiveDeparture(ctx actor.Context) bool {
	switch msg := ctx.Message().(type) {
	case *depart:
		s.departure = departingOpen
		s.nodeStops = msg.nodeStops
		if msg.nodeStops {
			s.departure = departingClosed
		}
		s.askActors(ctx)
		owner.SendLater(ctx, pinInterval, &pinsDue{})
	case *stay:
		s.onStay(ctx)
	case *pinsDue:
		s.onPinsDue(ctx)
	case *message.Pins:
		// A response from the first step says nothing about the work that has begun since.
		if of, ok := s.actors[ctx.Sender().Id]; ok && msg.Closed == s.isClosed() {
			of.common().pins = msg.Yes
		}
	default:
		return false
	}
	s.advanceDeparture(ctx)
	return true
}

// isDeparting reports whether a planned move is waiting for the shard.
func (s *shard) isDeparting() bool {
	return (s.departure == departingOpen || s.departure == departingClosed) && !s.leaving
}

func (s *shard) onStay(ctx actor.Context) {
	if !s.isDeparting() {
		return
	}
	s.departure = staying
	s.askActors(ctx) // so that they learn that the shard is open
	for _, id := range s.deniedSlots {
		if t, ok := s.transfers[id]; ok {
			s.proceed(ctx, t)
		}
	}
	s.deniedSlots = nil
}

func (s *shard) onPinsDue(ctx actor.Context) {
	if !s.isDeparting() {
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

// advanceDeparture ends the steps that have nothing left to wait for.
func (s *shard) advanceDeparture(ctx actor.Context) {
	if s.departure == departingOpen && len(s.pinnedBy()) == 0 {
		s.departure = departingClosed
		s.askActors(ctx)
	}
	if s.departure == departingClosed && len(s.pinnedBy()) == 0 {
		s.departure = departed
		ctx.Request(s.cfg.Registry, &pinned{shard: s.number})
	}
}

func (s *shard) askActors(ctx actor.Context) {
	for _, of := range s.actors {
		s.askActor(ctx, of)
	}
}

// askActor asks whether an actor pins the shard, and assumes so until the response arrives.
func (s *shard) askActor(ctx actor.Context, of anyRow) {
	kind := of.address().Kind
	if r := of.common(); r.isActive() && (kind == record.KindTransfer || kind == record.KindTask || kind == record.KindBatch) {
		r.pins = true
		ctx.Request(r.pid, &message.AskPins{Closed: s.isClosed()})
	}
}

// pinnedBy returns the records that the move waits for. A shard that is diverted waits for none: its stuck work goes on
// only after the move, and mayMove has judged the rest.
//
// A move for load does not wait for the small files of a batch, because its purpose is that a faster node copies them.
// One slow node would otherwise double the time of a sync (TestUnevenNodesAndFiles in chaos/scaleout). Neither does
// a node that stops, because those files can be copied again.
func (s *shard) pinnedBy() (by []record.Address) {
	now := time.Now()
	if now.Before(s.divertedUntil) {
		return nil
	}
	for _, of := range s.actors {
		if of.address().Kind == record.KindBatch && (s.nodeStops || now.Before(s.balancedUntil)) {
			continue
		}
		if r := of.common(); r.pins && r.isActive() {
			by = append(by, of.address())
		}
	}
	return by
}
