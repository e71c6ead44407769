package shardactor

import (
	"log/slog"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/transfer/errcode"
)

// parallelLoads is the number of shards that load their records concurrently. It limits the load on the store.
const parallelLoads = 32

// parallelVerifications is how many shards read the records of unverified summaries in parallel.
const parallelVerifications = 16

// shardState is the state of a shard on this node.
type shardState int

const (
	// shardListing means that the shard's keys are being listed.
	shardListing shardState = iota
	// shardLoading means that the shard is waiting for a permit or is loading its records.
	shardLoading
	// shardReady means that the shard is fully loaded.
	shardReady
	// shardLeaving means that the shard is releasing its transfers, and still responds to requests.
	shardLeaving
	// shardEnding means that the shard released all its records and receives no more messages.
	shardEnding
)

// shardRow is the registry's bookkeeping for one shard.
type shardRow struct {
	state      shardState
	pid        *actor.PID       // nil if the shard has no records to read and has not been needed yet
	listing    int              // the number of the first listing that is valid for this shard
	keys       []string         // the records that are not loaded yet
	ended      []index.Summary  // summaries that require a shard actor
	unverified bool             // some summaries may be stale
	expiring   alarm            // sends summariesExpire
	finish     uint64           // the Number of the ownership.Orders that asked to release the shard, or 0
	restart    bool             // the shard was acquired again, and starts once its old actor has stopped
	pinnedBy   []record.Address // the records that the release is waiting for
	permitted  bool             // the shard has a permit and is loading its records
	entities   map[record.Address]entity.Health
}

// releaseShard stops a shard gracefully. Running transfers finish their in-flight parts and are marked as released.
func (r *registry) releaseShard(ctx actor.Context, n int) {
	run := r.shards[n]
	if run.state >= shardLeaving {
		return
	}
	r.endLoading(n, run)
	if run.pid == nil {
		r.onShardStopped(ctx, n, run)
		return
	}
	run.state = shardLeaving
	ctx.Send(run.pid, r.stopRequest())
	owner.SendLater(ctx, releaseCheck, &releaseDue{shard: n, run: run, deadline: time.Now().Add(releaseTimeout)})
}

// A transfer is released only once its workers exit, which never happens on a frozen mount. A shard is therefore
// stopped forcibly after releaseTimeout, or after releaseCheck if the node has detected a frozen mount. The next owner
// recovers from the records, as it would after a crash.
const (
	releaseCheck   = 3 * time.Second
	releaseTimeout = 30 * time.Second
)

// releaseDue triggers a check on a shard that should be released by now.
type releaseDue struct {
	shard    int
	run      *shardRow
	deadline time.Time
}

func (r *registry) onReleaseDue(ctx actor.Context, msg *releaseDue) {
	switch {
	case r.shards[msg.shard] != msg.run || msg.run.state != shardLeaving:
	case time.Now().Before(msg.deadline) && !r.cfg.Frozen():
		owner.SendLater(ctx, releaseCheck, msg)
	default:
		r.cfg.Logger.Warn("releasing shard without waiting for its jobs to stop", slog.Int("shard", msg.shard))
		msg.run.state = shardEnding
		ctx.Stop(msg.run.pid)
	}
}

// onShardEmpty stops a shard's actor once it has drained its mailbox. Stopping it sooner would leave requests without a
// response.
func (r *registry) onShardEmpty(ctx actor.Context, msg *empty) {
	if run := r.shards[msg.Shard]; run != nil && run.isRunBy(ctx.Sender()) {
		run.state = shardEnding
		ctx.Poison(run.pid)
	}
}

// isRunBy reports whether pid is the shard's current actor. A shard has no actor while it waits for
// its permit to load, and earlier actors may still be stopping.
func (run *shardRow) isRunBy(pid *actor.PID) bool { return run.pid != nil && run.pid.Equal(pid) }

// stopRequest returns the request that releases a shard. Transfers have more time to finish their parts
// if the node continues to run.
func (r *registry) stopRequest() *message.StopAll {
	self := r.topology.Member(r.self.Node)
	draining := self == nil || self.IsDraining()
	if r.stopping || r.leaving || draining {
		return &message.StopAll{Grace: r.cfg.HandoverGrace}
	}
	return &message.StopAll{Grace: r.cfg.RebalanceGrace, NodeStays: true, Balancing: !self.Cordoned && self.Impairment == ""}
}

// load starts loading shards. Shards with interrupted transfers do not wait for other shards.
func (r *registry) load(ctx actor.Context) {
	waiting := r.loading[:0]
	for _, n := range r.loading {
		if r.permits < parallelLoads || r.urgent[n] {
			r.permit(ctx, n)
		} else {
			waiting = append(waiting, n)
		}
	}
	r.loading = waiting
	r.answerLoaded(ctx)
}

func (r *registry) permit(ctx actor.Context, n int) {
	run := r.shards[n]
	run.permitted = true
	r.permits++
	ctx.Send(r.actorOf(ctx, n, run), &load{Keys: run.keys, Ended: run.ended})
	run.keys = nil
	run.ended = nil
}

// endLoading removes a shard from the load queue, or releases its permit.
func (r *registry) endLoading(n int, run *shardRow) {
	if run.permitted {
		run.permitted = false
		r.permits--
		return
	}
	if i := slices.Index(r.loading, n); i >= 0 {
		r.loading = slices.Delete(r.loading, i, i+1)
	}
}

func (r *registry) onShardLoaded(ctx actor.Context, msg *Loaded) {
	run := r.shards[msg.Shard]
	if run == nil || run.state != shardLoading || !run.isRunBy(ctx.Sender()) {
		return
	}
	r.endLoading(msg.Shard, run)
	run.state = shardReady
	run.unverified = msg.Unverified
	r.load(ctx)
}

func (r *registry) onShardVerified(ctx actor.Context, msg *verified) {
	if run := r.shards[msg.Shard]; run != nil && run.isRunBy(ctx.Sender()) {
		run.unverified = false
	}
}

// allLoaded reports whether this node has acquired and loaded all its shards.
func (r *registry) allLoaded() bool {
	if r.loaded || !r.complete || r.fenced {
		return r.loaded
	}
	for _, run := range r.shards {
		if run.state < shardReady {
			return false
		}
	}
	r.loaded = true
	return true
}

func (r *registry) answerLoaded(ctx actor.Context) {
	if len(r.loadWaiters) == 0 || !r.allLoaded() {
		return
	}
	for _, pid := range r.loadWaiters {
		ctx.Send(pid, &loaded{})
	}
	r.loadWaiters = nil
}

// onTerminated removes a shard whose actor stopped.
func (r *registry) onTerminated(ctx actor.Context, msg *actor.Terminated) {
	n := r.numbers[msg.Who.Id]
	delete(r.numbers, msg.Who.Id)
	if run := r.shards[n]; run != nil && run.isRunBy(msg.Who) {
		r.endLoading(n, run)
		r.onShardStopped(ctx, n, run)
	}
	r.answerStopped(ctx)
}

// HandleFailure is the registry's supervisor strategy. A shard that panics loses its in-memory state, so the node
// stops. The next owner loads the transfers from their records.
func (r *registry) HandleFailure(_ *actor.ActorSystem, sup actor.Supervisor, child *actor.PID, _ *actor.RestartStatistics, reason, _ any) {
	sup.StopChildren(child)
	r.cfg.Failed(errcode.Errorf(errcode.Internal, "shard %s failed: %v", child.Id, reason))
}

// tellShards broadcasts a message to all shards that have an actor.
func (r *registry) tellShards(ctx actor.Context, msg any) {
	for _, run := range r.shards {
		if run.pid != nil {
			ctx.Send(run.pid, msg)
		}
	}
}
