package shardactor

import (
	"context"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/panics"
)

// Actors migrate between nodes one shard at a time. Gossip delivers each topology change to the registry, which
// passes it to the [ownership.Manager]. The manager updates the ownership record and tells the registry which shards
// to acquire and release. A released shard persists and stops its actors, and an acquired shard restores them from
// their records. An overloaded node also asks its manager to shed shards, which package placement selects.

// ordersReceived is sent by the ownership manager to start or stop shards.
type ordersReceived struct {
	manager *ownership.Manager
	orders  ownership.Orders
}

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

// mayWait reports whether this node is healthy enough to let running jobs finish before a handoff.
func (r *registry) mayWait() bool {
	self := r.topology.Member(r.self.Node)
	// Ignore state store outages. Shards cannot be handed off during an outage, and the node loses its lease anyway if
	// the outage lasts long.
	harmless := []placement.Impairment{"", placement.NoStore, placement.NoRootAnywhere}
	return self != nil && slices.Contains(harmless, self.Impairment)
}

// moveShard hands off a shard to another node. If this node is healthy, it first waits for non-resumable jobs to finish.
func (r *registry) moveShard(ctx actor.Context, n int) {
	if run := r.shards[n]; run.pid != nil && r.mayWait() {
		ctx.Send(run.pid, &startHandoff{nodeStops: r.leaving})
		return
	}
	r.releaseShard(ctx, n)
}

func (r *registry) onPinned(ctx actor.Context, msg *pinned) {
	run := r.shards[msg.shard]
	if run == nil || !run.isRunBy(ctx.Sender()) {
		return
	}
	if run.finish > 0 { // the move may have been canceled
		run.pinnedBy = msg.by
	}
	if len(msg.by) == 0 {
		r.releaseShard(ctx, msg.shard)
		r.load(ctx)
	}
}

// updateOwnership passes the topology to the ownership manager, starting it if necessary. A standalone node owns all shards.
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
	case r.manager == nil:
		r.manager = r.newManager(ctx)
		r.managerScope = ownership.NewScope(r.self.Incarnation)
		r.cfg.Owners.SetManager(r.manager)
		manager := r.manager
		r.managerScope.Go(ctx, func(c context.Context) any {
			manager.Run(c)
			return nil
		})
	}
	r.manager.SetTopology(r.topology)
}

func (r *registry) newManager(ctx actor.Context) (k *ownership.Manager) {
	self := ctx.Self()
	root := ctx.ActorSystem().Root
	k = ownership.NewManager(ownership.Config{
		Self:    r.self,
		Shards:  record.Shards,
		Records: r.cfg.Records.Records,
		Nodes:   r.cfg.Nodes,
		Logger:  r.cfg.Logger,
		Order:   func(o ownership.Orders) { root.Send(self, &ordersReceived{manager: k, orders: o}) },
		Changed: r.cfg.Owners.Update,
		Hint:    r.cfg.Hint,
		CutOff:  r.cfg.CutOff,
	})
	return k
}

// stopManager stops acquiring and releasing shards.
func (r *registry) stopManager() {
	if r.manager != nil {
		r.managerScope.Stop()
		r.manager = nil
	}
}

func (r *registry) onOrders(ctx actor.Context, msg *ordersReceived) {
	if msg.manager == r.manager && !r.stopping {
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
		r.manager.Finished(o.Number, done...)
	}
	r.startShards(ctx, o.Begin)
}

// startShards starts the shards that this node acquired.
func (r *registry) startShards(ctx actor.Context, shards []int) {
	if r.leaving {
		return
	}
	var free []int
	for _, n := range shards {
		if run := r.shards[n]; run != nil {
			if run.finish > 0 {
				ctx.Send(run.pid, &cancelHandoff{})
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
		r.onShardStopped(ctx, n, run)
		return
	}
	ctx.Stop(run.pid)
}

// onShardStopped cleans up after a shard stops.
func (r *registry) onShardStopped(ctx actor.Context, n int, run *shardRow) {
	delete(r.shards, n)
	run.expiring.stop()
	if !r.stopping || !r.cfg.Alone { // skip the cleanup if the process is about to exit
		r.index.RemoveShard(n)
	}
	switch {
	case r.stopping || r.fenced:
	case run.restart:
		r.startShards(ctx, []int{n})
	case run.finish > 0 && r.manager != nil:
		r.manager.Finished(run.finish, n)
	}
}

// prioritizeInterrupted arranges for the transfers of nodes that just left the cluster to be resumed first.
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

// leaseTimeout is the timeout for reading the lease of a node that left.
const leaseTimeout = 2 * time.Second

// interrupted lists the transfers that a node was running when it left.
type interrupted struct{ ids []string }
