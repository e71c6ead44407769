package admission

import (
	"maps"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
)

// If a job needs a server that only another node can reach, its shard is moved to that node and stays there as long as it has
// jobs. See docs/adr/impairments.md.

const (
	// maxReroutes is how many times one job may cause its shard to move to a node that can reach the job's server.
	// Without a limit, a transfer whose source and destination are reachable only from different nodes would move
	// between them forever.
	maxReroutes = 3
	// maxRerouteCounts limits the size of the move history that is sent to a shard's new node.
	maxRerouteCounts = 100
)

type (
	// Stuck reports a job whose server is unreachable from this node but reachable from node To. GiveUp, which must not block, is
	// called if the job cannot be moved there.
	Stuck struct {
		ID, To string
		GiveUp func()
	}
	// Reroute asks to move jobs to nodes that can reach their servers. It must be resent as long as the jobs are stuck.
	Reroute []Stuck
	// RerouteCounts maps job IDs to the number of times each job was moved to reach a server. It is sent to the job's new node.
	RerouteCounts map[string]uint32
)

// reroutedShard is a shard that was rerouted to this node.
type reroutedShard struct {
	residency
	reroutes RerouteCounts
}

func (b *balancer) onRerouteCounts(msg RerouteCounts, now time.Time) {
	for id, count := range msg {
		shard := record.ShardOf(id)
		if b.rerouted[shard] == nil {
			b.rerouted[shard] = &reroutedShard{reroutes: RerouteCounts{}}
		}
		b.rerouted[shard].residency = residency{now, now}
		b.rerouted[shard].reroutes[id] = count
	}
}

func (s *slots) onReroute(ctx actor.Context, msg Reroute, now time.Time) {
	b := s.balancer
	loads := s.peerLoads()
	shardMoves := map[int]*ShardMove{}
	for _, w := range msg {
		shard := record.ShardOf(w.ID)
		var earlier RerouteCounts
		if k := b.rerouted[shard]; k != nil {
			k.used = now
			earlier = k.reroutes
		}
		if earlier[w.ID] >= maxReroutes {
			w.GiveUp()
			continue
		}
		if _, accepts := loads[w.To]; !accepts {
			continue
		}
		if shardMoves[shard] == nil {
			shardMoves[shard] = &ShardMove{Shard: shard, To: s.ownerNamed(w.To), Reroutes: RerouteCounts{}}
			if len(earlier) <= maxRerouteCounts {
				maps.Copy(shardMoves[shard].Reroutes, earlier)
			}
		}
		shardMoves[shard].Reroutes[w.ID] = earlier[w.ID] + 1
		shardMoves[shard].Stuck = append(shardMoves[shard].Stuck, w.ID)
	}
	for id, g := range s.scheduler.running {
		// Decide which of the shard's other jobs the move may interrupt. A job that has not received a response yet has
		// nothing to lose, and may itself be blocked by the stuck job. Resumable jobs may be interrupted too, unless
		// the shard was moved here to reach a server, in which case they may work only on this node.
		if shardMove := shardMoves[g.shard]; shardMove != nil && (!g.hasResponse() || (g.progress.Movable && b.rerouted[g.shard] == nil)) {
			shardMove.Running = append(shardMove.Running, id)
		}
	}
	var due []ShardMove
	for shard, shardMove := range shardMoves {
		_, leaving := b.leaving[shard]
		k := b.rerouted[shard]
		justArrived := k != nil && now.Sub(k.arrived) < minStay
		if !leaving && !justArrived {
			due = append(due, *shardMove)
		}
	}
	s.startMoves(ctx, due, now)
}

func (s *slots) ownerNamed(name string) ownership.Owner {
	return ownership.Owner{Node: name, Incarnation: s.coordinator.topology.Member(name).Incarnation}
}
