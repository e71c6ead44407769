package shardactor

import (
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/transferactor"
)

// onStopAll stops the shard gracefully.
func (s *shard) onStopAll(ctx actor.Context, msg *message.StopAll) {
	s.leaving = true
	s.postponedStop = msg
	s.stopEntities(ctx, msg)
	s.maybeLeave(ctx)
}

// stopTransfers forwards the shard's stop request to its transfers. The shard cannot leave while a
// new record is being written, and that write may be queued behind many others. So if the node is
// not stopping, the transfers keep running until that write is done.
func (s *shard) stopTransfers(ctx actor.Context) {
	msg := s.postponedStop
	if msg == nil || (msg.NodeStays && s.creates()) {
		return
	}
	s.postponedStop = nil
	for _, id := range slices.Sorted(maps.Keys(s.transfers)) {
		switch t := s.transfers[id]; {
		case !t.isActive():
		case t.restarting:
			// A restarting actor has nothing to record, and would not receive the request for a
			// long time.
			t.stop(ctx)
		default:
			ctx.Send(t.pid, msg)
		}
	}
}

// creates reports whether the record of a new transfer is being written.
func (s *shard) creates() bool {
	for _, t := range s.transfers {
		if t.writing {
			return true
		}
	}
	return false
}

// onReleased stops the actor of a released transfer.
func (s *shard) onReleased(ctx actor.Context, msg *transferactor.Released) {
	if t, ok := s.transfers[msg.ID]; ok && t.pid != nil {
		t.poison(ctx)
	}
}

func (s *shard) maybeLeave(ctx actor.Context) {
	if !s.leaving {
		return
	}
	s.stopTransfers(ctx)
	if len(s.actors) == 0 && !s.creates() {
		ctx.Request(s.cfg.Registry, &empty{Shard: s.number})
	}
}
