package registry

import (
	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/shard"
)

// onMayMove asks a shard whether it can move. A shard without an actor always can.
func (r *registry) onMayMove(ctx actor.Context, msg *shard.MayMove) {
	switch run := r.shards[msg.Shard]; {
	case run == nil || run.state != shardReady:
		ctx.Respond(shard.Movable(false))
	case run.pid == nil:
		ctx.Respond(shard.Movable(true))
	default:
		ctx.Forward(run.pid)
	}
}
