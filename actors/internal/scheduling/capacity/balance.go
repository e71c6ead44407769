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

// Balancer places new and waiting jobs on the nodes with the most free capacity. It is safe for concurrent use.
type Balancer struct {
	Router *router.Router
	// Registry and Slots are this node's registry and slots actors.
	Registry, Slots message.Asker
	Owners          *ownership.Directory
	Lease           *ownership.Guard
	Links           *admission.Links
	// Transferred returns how many bytes the node has transferred so far.
	Transferred func() int64
	// Gossip is nil if jobs are placed by hashing alone.
	Gossip admission.Gossip
	// Constrained reports whether a resource shortage is delaying this node's transfers, and Congested whether its
	// requests are queuing for the state store.
	Constrained, Congested func() bool
	// Short is called with true when this node gives up its shards because of a resource shortage, and with false when
	// it recovers. It must not block.
	Short  func(bool)
	Logger *slog.Logger
}

const (
	// giveTimeout limits the time between checking that a shard can move and handing it off. After that, the result of
	// the check is considered stale.
	giveTimeout = time.Second
	// maxStoreLag is the maximum acceptable latency for reading the ownership table. A node with slower reads neither
	// hands off nor receives shards.
	maxStoreLag = 600 * time.Millisecond
)

// Balancing returns the load balancing configuration for package admission, or nil if there is no gossip.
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
			return rate, closed || b.storeLags() || b.Constrained()
		},
		Transferred: b.Transferred,
		Constrained: b.Constrained,
		SetDegraded: b.Short,
	}
}

// storeLags reports whether the state store is unreachable or too slow for a shard move. A node that cannot reach the
// store looks idle and would otherwise attract all jobs.
func (b *Balancer) storeLags() bool {
	return b.Owners.Lags(maxStoreLag) || time.Since(b.Lease.LastLate()) < maxStoreLag || b.Congested()
}

// moveShards starts handing off shards to other nodes. It returns the shards that cannot be moved safely.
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
			// Tell the new owner how often these jobs have already been moved to reach a server. The error is ignored:
			// if the call fails and the shard moves back here, it is simply moved again.
			_ = b.Router.Call(ctx, *to, router.KindKeep, &clusterpb.KeepCall{Diversions: reroutes[node]}, &clusterpb.KeepCall{})
		}
	}
	return refused
}

// NewID returns an unqualified ID for a new transfer in the namespace of ctx. In a cluster, it picks an ID whose shard
// is owned by the node with the most free capacity.
func (b *Balancer) NewID(ctx context.Context) string {
	id := ulid.Make().String()
	if t := b.Router.Topology(); t == nil || len(t.Members) < 2 {
		return id
	}
	placed, err := message.Ask[*admission.Placed](ctx, b.Slots, &admission.Place{})
	if err != nil || placed.Node == "" {
		return id
	}
	// Limit the number of attempts, because the chosen node may not own any shards yet.
	for i := 0; i < record.Shards && b.Owners.Owner(record.ShardOf(caller.Qualify(ctx, id))).Node != placed.Node; i++ {
		id = ulid.Make().String()
	}
	return id
}
