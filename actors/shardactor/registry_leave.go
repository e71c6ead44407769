package shardactor

import "github.com/asynkron/protoactor-go/actor"

// A node that is about to stop releases each shard as soon as the shard's non-resumable jobs have finished; see
// handoff.go. The ownership manager keeps running, so that other nodes can acquire the released shards immediately.

type (
	// Leave makes the node stop starting jobs and release all shards. The response is sent once no non-resumable job is
	// running.
	Leave struct{}
	// unpinned is the response to Leave.
	unpinned struct{}
)

func (r *registry) onLeave(ctx actor.Context) {
	r.leaving = true
	r.leaveWaiter = ctx.Sender()
	for n := range r.shards {
		r.moveShard(ctx, n)
	}
}

// answerLeave responds to Leave once all shards are being released.
func (r *registry) answerLeave(ctx actor.Context) {
	if r.leaveWaiter == nil {
		return
	}
	for _, run := range r.shards {
		if run.state < shardLeaving {
			return
		}
	}
	ctx.Send(r.leaveWaiter, &unpinned{})
	r.leaveWaiter = nil
}
