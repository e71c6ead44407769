package actors

import (
	"context"
	"log/slog"
	"time"

	"github.com/oklog/ulid/v2"

	"godwit/actors/internal/admission"
	"godwit/actors/internal/ownership"
	"godwit/actors/internal/shard"
	"godwit/actors/record"
	"godwit/internal/caller"
)

// balancer places new and waiting work on the nodes with the most free capacity.
type balancer struct {
	*router
	guard *ownership.Guard
}

const (
	// giveTimeout limits the time from checking that a shard can move to giving it to another node.
	// After that time, the check is outdated.
	giveTimeout = time.Second
	// maxStoreLag is the longest that reading the record of shard owners may take. A node whose
	// reads are slower neither gives work to other nodes nor receives any.
	maxStoreLag = 600 * time.Millisecond
)

// balancing returns the settings with which admission moves work to other nodes, or nil without
// gossip.
func (bl *balancer) balancing() *admission.Balancing {
	if bl.cfg.Gossip == nil {
		return nil
	}
	return &admission.Balancing{
		Gossip: bl.cfg.Gossip, Owners: bl.owners.Table, Give: bl.giveShards,
		Capacity: func() (int64, bool) {
			rate, closed := bl.cfg.Links.NodeRate()
			return rate, closed || bl.storeLags() || bl.cfg.Constrained != nil && bl.cfg.Constrained()
		},
	}
}

// storeLags reports whether the state store is out of reach or too slow for a move. A node without
// the store looks idle, and would attract all work.
func (bl *balancer) storeLags() bool {
	return bl.owners.Lags(maxStoreLag) || time.Since(bl.guard.LastLate()) < maxStoreLag || bl.cfg.Congested != nil && bl.cfg.Congested()
}

// giveShards starts to hand shards over to other nodes. It returns the shards that cannot move
// safely.
func (bl *balancer) giveShards(ctx context.Context, gifts []admission.Gift) (refused []int) {
	deadline := time.Now().Add(giveTimeout)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	recipients, counts := map[int]ownership.Owner{}, map[string]int{}
	for _, g := range gifts {
		movable, err := askFor[shard.Movable](ctx, bl.router, bl.registry, &shard.MayMove{Shard: g.Shard, Resumable: g.Running})
		if err != nil || !bool(movable) || bl.storeLags() {
			refused = append(refused, g.Shard)
			continue
		}
		recipients[g.Shard] = g.To
		counts[g.To.Node]++
	}
	if len(recipients) > 0 {
		bl.owners.Give(recipients, deadline)
	}
	for node, n := range counts {
		bl.cfg.Logger.InfoContext(ctx, "giving shards to another node", slog.String("to", node), slog.Int("shards", n))
	}
	return refused
}

// NewID returns a plain id for a new transfer in the namespace of ctx. In a cluster, the id's shard
// belongs to the node with the most free capacity.
func (bl *balancer) NewID(ctx context.Context) string {
	id := ulid.Make().String()
	if r := bl.routes.Load(); r == nil || len(r.topology.Members) < 2 {
		return id
	}
	placed, err := askFor[*admission.Placed](ctx, bl.router, bl.slots, &admission.Place{})
	if err != nil || placed.Node == "" {
		return id
	}
	// The attempts are limited because the node may have no shards yet.
	for i := 0; i < record.Shards && bl.owners.Owner(record.ShardOf(caller.Qualify(ctx, id))).Node != placed.Node; i++ {
		id = ulid.Make().String()
	}
	return id
}
