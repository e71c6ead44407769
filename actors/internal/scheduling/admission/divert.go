package admission

import (
	"maps"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
)

// A shard is diverted when some of its work needs a server that only another node reaches. It moves as it
// would by load, and the recipient keeps it while it has work. See docs/adr/impairments.md.

const (
	// maxDiversions is how often one record may divert its shard. Without a limit, a transfer whose source and
	// destination only different nodes reach would neither end nor fail.
	maxDiversions = 3
	// maxCounted bounds the earlier records whose diversions a shard takes along.
	maxCounted = 100
)

type (
	// Stuck is the work of a record that waits for a server which the node To reaches. GiveUp is called if the
	// work will not move, and must not block.
	Stuck struct {
		ID, To string
		GiveUp func()
	}
	// Divert moves the shards of stuck work that can move now. It must be repeated while the work is stuck.
	Divert []Stuck
	// Keep announces diverted shards. It has how often records have diverted them, by id.
	Keep map[string]uint32
)

// kept is a shard that was diverted to this node.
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
		// A job that has had no response loses nothing. It may be waiting for the connection of the stuck work.
		// In a diverted shard, any other job may need this node, so it must end first.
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
