package admission

import (
	"maps"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
)

// A shard is rerouted when one of its jobs needs a server that only another node can reach. The move works like a
// load balancing move, and the target node keeps the shard as long as it has jobs. See docs/adr/impairments.md.

const (
	// maxReroutes is the number of times one record may cause its shard to be rerouted. Without a limit, a transfer
	// whose source and destination are reachable only from different nodes would move between them forever.
	maxDiversions = 3
	// maxCounted limits the number of earlier reroute counts that move with a shard.
	maxCounted = 100
)

type (
	// Stuck describes a job that is waiting for a server reachable from node To. GiveUp is called if the job will not
	// be moved. It must not block.
	Stuck struct {
		ID, To string
		GiveUp func()
	}
	// Reroute moves the shards of stuck jobs where possible. It must be resent as long as the jobs are stuck.
	Divert []Stuck
	// RerouteCounts notifies a node of shards rerouted to it. It maps record IDs to the number of reroutes they caused.
	Keep map[string]uint32
)

// reroutedShard is a shard that was rerouted to this node.
type kept struct {
	stay
	diversions Keep
}

func (b *balancer) onKeep(msg Keep, now time.Time) {
	for id, count := range msg {
		shard := record.ShardOf(id)
		if b.kept[shard] == nil {
			b.kept[shard] = &kept{diversions: Keep{}}
		}
		b.kept[shard].stay = stay{now, now}
		b.kept[shard].diversions[id] = count
	}
}

func (s *slots) onDivert(ctx actor.Context, msg Divert, now time.Time) {
	b := s.balancer
	loads := s.peerLoads()
	gifts := map[int]*Gift{}
	for _, w := range msg {
		shard := record.ShardOf(w.ID)
		var earlier Keep
		if k := b.kept[shard]; k != nil {
			k.used = now
			earlier = k.diversions
		}
		if earlier[w.ID] >= maxDiversions {
			w.GiveUp()
			continue
		}
		if _, accepts := loads[w.To]; !accepts {
			continue
		}
		if gifts[shard] == nil {
			gifts[shard] = &Gift{Shard: shard, To: s.ownerNamed(w.To), Diversions: Keep{}}
			if len(earlier) <= maxCounted {
				maps.Copy(gifts[shard].Diversions, earlier)
			}
		}
		gifts[shard].Diversions[w.ID] = earlier[w.ID] + 1
		gifts[shard].Stuck = append(gifts[shard].Stuck, w.ID)
	}
	for id, g := range s.scheduler.running {
		// A job that is still awaiting a response can move without loss, and may be waiting for the stuck job's connection.
		// If the shard was already rerouted, its other jobs may depend on this node and must finish first.
		if gift := gifts[g.shard]; gift != nil && (!g.hasResponse() || (g.progress.Movable && b.kept[g.shard] == nil)) {
			gift.Running = append(gift.Running, id)
		}
	}
	var due []Gift
	for shard, gift := range gifts {
		_, leaving := b.leaving[shard]
		if k := b.kept[shard]; !leaving && (k == nil || now.Sub(k.arrived) >= minStay) {
			due = append(due, *gift)
		}
	}
	s.give(ctx, due, now)
}

func (s *slots) ownerNamed(name string) ownership.Owner {
	return ownership.Owner{Node: name, Incarnation: s.coordinator.topology.Member(name).Incarnation}
}
