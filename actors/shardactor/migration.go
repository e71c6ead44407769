package shardactor

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/panics"
)

// Shards migrate between nodes, and their actors with them. Gossip delivers each new topology to the
// registry. From it the [ownership.Keeper] decides, in the record of owners, which shards this node
// acquires and releases. The registry executes these orders: a released shard persists and stops its
// actors, and an acquired shard starts them from their records. A busy node also asks its Keeper to give
// shards away; package placement chooses them.

type (
	// ordersReceived are orders of the keeper.
	ordersReceived struct {
		keeper *ownership.Keeper
		orders ownership.Orders
	}
)

func (r *registry) onTopology(ctx actor.Context, topology *placement.Topology) {
	before := r.topology
	r.topology = *topology
	r.prioritizeInterrupted(ctx, &before)
	r.updateOwnership(ctx)
	if r.mayWait() {
		return
	}
	for n, run := range r.shards {
		if run.finish > 0 || r.leaving {
			r.releaseShard(ctx, n)
		}
	}
	r.load(ctx)
}

// mayWait reports whether this node can finish its running work. A brief loss of the state store does not count: no
// shard can be handed over in that time, and after a longer one the node loses its lease.
func (r *registry) mayWait() bool {
	self := r.topology.Member(r.self.Node)
	return self != nil && (self.Impairment == "" || self.Impairment == placement.NoStore || self.Impairment == placement.NoRootAnywhere)
}

// moveShard releases a shard, on a healthy node only after the work that pins it; see departure.go.
func (r *registry) moveShard(ctx actor.Context, n int) {
	if run := r.shards[n]; run.pid != nil && r.mayWait() {
		ctx.Send(run.pid, &depart{nodeStops: r.leaving})
		return
	}
	r.releaseShard(ctx, n)
}

func (r *registry) onPinned(ctx actor.Context, msg *pinned) {
	run := r.shards[msg.shard]
	if run == nil || !run.isRunBy(ctx.Sender()) {
		return
	}
	if run.finish > 0 { // the move may have been called off
		run.pinnedBy = msg.by
	}
	if len(msg.by) == 0 {
		r.releaseShard(ctx, msg.shard)
		r.load(ctx)
	}
}

// updateOwnership makes the keeper acquire the shards of this incarnation. A node without a
// cluster has all shards.
func (r *registry) updateOwnership(ctx actor.Context) {
	switch {
	case r.fenced || r.stopping || len(r.topology.Members) == 0:
		return
	case r.cfg.Alone:
		if !r.complete {
			all := make([]int, record.Shards)
			for n := range all {
				all[n] = n
			}
			r.applyOrders(ctx, &ownership.Orders{Begin: all, Complete: true})
		}
		return
	case r.keeper == nil:
		r.keeper = r.newKeeper(ctx)
		r.keeping = ownership.NewScope(r.self.Incarnation)
		r.cfg.Owners.SetKeeper(r.keeper)
		keeper := r.keeper
		r.keeping.Go(ctx, func(c context.Context) any {
			keeper.Run(c)
			return nil
		})
	}
	r.keeper.SetTopology(r.topology)
}

func (r *registry) newKeeper(ctx actor.Context) (k *ownership.Keeper) {
	self := ctx.Self()
	root := ctx.ActorSystem().Root
	k = ownership.NewKeeper(ownership.Config{
		Self:    r.self,
		Shards:  record.Shards,
		Records: r.cfg.Records.Records,
		Nodes:   r.cfg.Nodes,
		Logger:  r.cfg.Logger,
		Order:   func(o ownership.Orders) { root.Send(self, &ordersReceived{keeper: k, orders: o}) },
		Changed: r.cfg.Owners.Update,
		Hint:    r.cfg.Hint,
		CutOff:  r.cfg.CutOff,
	})
	return k
}

// stopKeeper stops acquiring and releasing shards.
func (r *registry) stopKeeper() {
	if r.keeper != nil {
		r.keeping.Stop()
		r.keeper = nil
	}
}

func (r *registry) onOrders(ctx actor.Context, msg *ordersReceived) {
	if msg.keeper == r.keeper && !r.stopping {
		r.applyOrders(ctx, &msg.orders)
	}
}

func (r *registry) applyOrders(ctx actor.Context, o *ownership.Orders) {
	r.complete = r.complete || o.Complete
	for _, n := range o.Stop {
		r.stopShard(ctx, n)
	}
	var done []int
	for _, n := range o.Finish {
		if run := r.shards[n]; run != nil {
			run.finish = o.Number
			run.restart = false
			r.moveShard(ctx, n)
		} else {
			done = append(done, n)
		}
	}
	if len(done) > 0 {
		r.keeper.Finished(o.Number, done...)
	}
	r.begin(ctx, o.Begin)
}

// begin loads new shards of this node. A shard that still has an actor stays, or else is loaded after that has ended.
func (r *registry) begin(ctx actor.Context, shards []int) {
	if r.leaving {
		return
	}
	var free []int
	for _, n := range shards {
		if run := r.shards[n]; run != nil {
			if run.finish > 0 {
				ctx.Send(run.pid, &stay{})
			}
			run.restart = true
			run.finish = 0
			run.pinnedBy = nil
			continue
		}
		r.loaded = false
		r.shards[n] = &shardRow{state: shardListing, listing: r.listings + 1}
		free = append(free, n)
	}
	r.listKeys(ctx, free)
	r.load(ctx)
}

// stopShard stops a shard immediately, because another node owns it.
func (r *registry) stopShard(ctx actor.Context, n int) {
	run := r.shards[n]
	if run == nil {
		return
	}
	r.endLoading(n, run)
	run.finish = 0
	run.restart = false
	run.state = shardEnding
	if run.pid == nil {
		r.ended(ctx, n, run)
		return
	}
	ctx.Stop(run.pid)
}

// ended removes a shard whose work has ended.
func (r *registry) ended(ctx actor.Context, n int, run *shardRow) {
	delete(r.shards, n)
	run.expiring.stop()
	if !r.stopping || !r.cfg.Alone { // a command should not spend time on its index just before it exits
		r.index.RemoveShard(n)
	}
	switch {
	case r.stopping || r.fenced:
	case run.restart:
		r.begin(ctx, []int{n})
	case run.finish > 0 && r.keeper != nil:
		r.keeper.Finished(run.finish, n)
	}
}

// prioritizeInterrupted reads the leases of members that have just ended, to learn which transfers
// they were running. The shards of those transfers are loaded first.
func (r *registry) prioritizeInterrupted(ctx actor.Context, before *placement.Topology) {
	for _, old := range before.Others(r.self.Node) {
		if now := r.topology.Member(old.Name); now != nil && now.Serves() && now.Incarnation == old.Incarnation {
			continue
		}
		store := r.cfg.Records.Records
		self := ctx.Self()
		root := ctx.ActorSystem().Root
		panics.Go(context.Background(), func() {
			c, cancel := context.WithTimeout(context.Background(), leaseTimeout)
			defer cancel()
			if lease, _, err := ownership.ReadLeaseRecord(c, store, old.Name); err == nil && lease != nil {
				root.Send(self, &interrupted{ids: lease.GetRunning()})
			}
		})
	}
}

func (r *registry) onInterrupted(msg *interrupted) {
	clear(r.urgent)
	for _, id := range msg.ids {
		r.urgent[record.ShardOf(id)] = true
	}
}

// leaseTimeout is the timeout for reading the lease of an ended member.
const leaseTimeout = 2 * time.Second

// interrupted has the transfers that an ended member was running.
type interrupted struct{ ids []string }
