package capacity

import (
	"context"
	"log/slog"
	"maps"
	"time"

	"github.com/oklog/ulid/v2"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/internal/sharding/router"
	"godwit/actors/record"
	"godwit/actors/shardactor"
	"godwit/internal/caller"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// Balancer places new and waiting work on the nodes with the most free capacity. It is safe for
// concurrent use.
type Balancer struct {
	Router *router.Router
	// Registry and Slots are the actors of this node.
	Registry, Slots message.Asker
	Owners          *ownership.Directory
	Lease           *ownership.Guard
	Links           *admission.Links
	// Transferred returns how many bytes the node has transferred so far.
	Transferred func() int64
	// Gossip is nil if the hash alone places work.
	Gossip admission.Gossip
	// Constrained reports whether a shortage holds back transfers of this node, and Congested whether
	// its requests wait for the state store. Both may be nil.
	Constrained, Congested func() bool
	// Short is told whether this node gives up its shards because of a shortage. It must not block.
	Short  func(bool)
	Logger *slog.Logger
}

const (
	// giveTimeout limits the time from checking that a shard can move to giving it to another node.
	// After that time, the check is outdated.
	giveTimeout = time.Second
	// maxStoreLag is the longest that reading the record of shard owners may take. A node whose
	// reads are slower neither gives work to other nodes nor receives any.
	maxStoreLag = 600 * time.Millisecond
)

// Balancing returns the settings with which admission moves work to other nodes, or nil without
// gossip.
func (b *Balancer) Balancing() *admission.Balancing {
	if b.Gossip == nil {
		return nil
	}
	return &admission.Balancing{
		Gossip:     b.Gossip,
		Owners:     b.Owners.Table,
		MoveShards: b.moveShards,
		Capacity: func() (int64, bool) {
			rate, closed := b.Links.NodeRate()
			return rate, closed || b.storeLags() || b.constrained()
		},
		Transferred: b.Transferred,
		Constrained: b.constrained,
		SetDegraded: b.Short,
	}
}

func (b *Balancer) constrained() bool { return b.Constrained != nil && b.Constrained() }

// storeLags reports whether the state store is out of reach or too slow for a move. A node without
// the store looks idle, and would attract all work.
func (b *Balancer) storeLags() bool {
	return b.Owners.Lags(maxStoreLag) || time.Since(b.Lease.LastLate()) < maxStoreLag || (b.Congested != nil && b.Congested())
}

// moveShards starts to hand shards over to other nodes. It returns the shards that cannot move
// safely.
func (b *Balancer) moveShards(ctx context.Context, moves []admission.ShardMove) (refused []int) {
	deadline := time.Now().Add(giveTimeout)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	recipients := map[int]ownership.Owner{}
	counts := map[string]int{}
	reroutes := map[string]admission.RerouteCounts{}
	for _, g := range moves {
		movable, err := message.Ask[shardactor.Movable](ctx, b.Registry, &shardactor.MayMove{Shard: g.Shard, Resumable: g.Running, Stuck: g.Stuck})
		if err != nil || !bool(movable) || b.storeLags() {
			refused = append(refused, g.Shard)
			continue
		}
		recipients[g.Shard] = g.To
		counts[g.To.Node]++
		if reroutes[g.To.Node] == nil {
			reroutes[g.To.Node] = admission.RerouteCounts{}
		}
		maps.Copy(reroutes[g.To.Node], g.Reroutes)
	}
	if len(recipients) > 0 {
		b.Owners.Give(recipients, deadline)
	}
	for node, n := range counts {
		b.Logger.InfoContext(ctx, "moving shards to another node", slog.String("to", node), slog.Int("shards", n))
		if to := b.Router.Topology().Member(node); to != nil && len(reroutes[node]) > 0 {
			// If the call fails, a shard that comes back is diverted again.
			_ = b.Router.Call(ctx, *to, router.KindKeep, &clusterpb.KeepCall{Diversions: reroutes[node]}, &clusterpb.KeepCall{})
		}
	}
	return refused
}

// NewID returns a plain id for a new transfer in the namespace of ctx. In a cluster, the id's shard
// belongs to the node with the most free capacity.
func (b *Balancer) NewID(ctx context.Context) string {
	id := ulid.Make().String()
	if t := b.Router.Topology(); t == nil || len(t.Members) < 2 {
		return id
	}
	placed, err := message.Ask[*admission.Placed](ctx, b.Slots, &admission.Place{})
	if err != nil || placed.Node == "" {
		return id
	}
	// The attempts are limited because the node may have no shards yet.
	for i := 0; i < record.Shards && b.Owners.Owner(record.ShardOf(caller.Qualify(ctx, id))).Node != placed.Node; i++ {
		id = ulid.Make().String()
	}
	return id
}
