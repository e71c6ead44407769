package shardactor

import (
	"github.com/asynkron/protoactor-go/actor"
)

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
