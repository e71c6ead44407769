package shardactor

import (
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/record"
	"godwit/transfer"
)

type (
	// MayMove asks whether a shard can move to another node now. The response is Movable.
	MayMove struct {
		Shard int
		// Resumable lists the running transfers that may be interrupted.
		Resumable []string
		// Stuck lists the records whose jobs cannot make progress on this node.
		Stuck []string
	}
	// Movable is the response to MayMove.
	Movable bool
)

// orderTime is the longest expected delay between a shard agreeing to move and being told to do so.
const orderTime = 2 * time.Second

func (s *shard) onMayMove(ctx actor.Context, msg *MayMove) {
	movable := s.mayMove(msg)
	switch {
	case !bool(movable):
	case len(msg.Stuck) > 0:
		s.handoff.reroutedUntil = time.Now().Add(orderTime)
	default:
		s.handoff.balancedUntil = time.Now().Add(orderTime)
	}
	ctx.Respond(movable)
}

// mayMove reports whether moving the shard would interrupt only batches and the given transfers. A move must not
// interrupt a task delivery, a group, or a transfer that is being published without a slot. The shard also cannot move
// while a new record is being written, because the interrupted transfers would have to wait for that write.
//
// Stuck jobs may be interrupted too, as may groups and syncs in the same shard, which could be waiting for those jobs.
func (s *shard) mayMove(msg *MayMove) Movable {
	resumable := slices.Concat(msg.Resumable, msg.Stuck)
	for _, r := range s.entities {
		pins := r.at.Kind != record.KindBatch
		if len(msg.Stuck) > 0 {
			pins = r.at.Kind == record.KindTask && !slices.Contains(msg.Stuck, r.at.ID)
		}
		if r.pid != nil && pins {
			return false
		}
	}
	for id, t := range s.transfers {
		if t.writing || (t.pid != nil && t.entry.Phase() != transfer.PhaseQueued && !slices.Contains(resumable, id)) {
			return false
		}
	}
	return Movable(!s.leaving)
}

// onMayMove asks a shard whether it can move. A shard without an actor always can.
func (r *registry) onMayMove(ctx actor.Context, msg *MayMove) {
	switch run := r.shards[msg.Shard]; {
	case run == nil || run.state != shardReady:
		ctx.Respond(Movable(false))
	case run.pid == nil:
		ctx.Respond(Movable(true))
	default:
		ctx.Forward(run.pid)
	}
}
