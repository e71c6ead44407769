package admission

import (
	"context"
	"maps"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/cluster/placement"
)

// This file reports the node's load to its peers and moves shards to them as decided by package placement. It adds
// the delays that prevent shards from bouncing between nodes.

const (
	// tickInterval is how often a busy node checks its load. An idle node uses idleInterval instead.
	tickInterval = 200 * time.Millisecond
	idleInterval = time.Second
	// moveTicks is roughly how many ticks it takes to move a shard to another node.
	moveTicks   = 3
	settleTime  = time.Second      // time for load reports to reflect a shard move
	moveTimeout = 10 * time.Second // time after which a shard move is abandoned
	// minStay is how long a node keeps a shard it received through load balancing, so that it has time to measure the new
	// throughput.
	minStay = 5 * time.Second
	// nearlyDoneTime is the remaining run time below which moving a job may not be worth tying up another node.
	nearlyDoneTime = 10 * time.Second
	// returnAfter is how long a shard moved here by load balancing may be idle before it is returned to its default owner.
	returnAfter = 30 * time.Second
	// shortageDelay is how long a node must be low on disk space or memory before it gives up its shards. The delay lets other
	// nodes report a shared problem, such as a full network disk.
	shortageDelay = 6 * time.Second
	// recoveryDelay is how long a node waits before accepting shards again, since its own jobs may have caused the shortage.
	recoveryDelay = 30 * time.Second
)

// Gossip exchanges load reports with other nodes. Implementations must be safe for concurrent use and must not block.
type Gossip interface {
	// SetLoad reports the load of this node.
	SetLoad(placement.Load)
	// Loads returns a new map of the last reported loads, keyed by node name.
	Loads() map[string]placement.Load
}

// Balancing holds the dependencies needed to move shards to other nodes.
type Balancing struct {
	Gossip Gossip
	// Owners returns the last known owners of all shards, or nil.
	Owners func() ownership.Table
	// Capacity returns the node's rate limit in bytes per second (0 means unlimited) and reports whether new jobs
	// would be paused.
	Capacity func() (rate int64, closed bool)
	// Transferred returns the total number of bytes transferred by this node.
	Transferred func() int64
	// Constrained reports whether the node is low on disk space or memory.
	Constrained func() bool
	// SetDegraded is called with true when the node is too low on resources to keep its shards, and with false when it recovers.
	SetDegraded func(bool)
	// MoveShards starts moving shards and returns the ones that cannot be moved right now.
	MoveShards func(ctx context.Context, shardMoves []ShardMove) (refused []int)
}

// ShardMove describes the move of a shard to another node.
type ShardMove struct {
	Shard int
	To    ownership.Owner
	// Running lists the shard's jobs that hold a slot. All of them are resumable.
	Running  []string
	Stuck    []string      // jobs whose server is reachable only from the target node
	Reroutes RerouteCounts // how often each job has been moved; sent to the target node
}

type (
	// Place asks which node should run a new job. The response is Placed.
	Place struct{}
	// Placed is the response to Place. Node is empty if the node loads are unknown.
	Placed struct{ Node string }
	// movesRejected lists the shards that could not be moved.
	movesRejected struct{ shards []int }
)

// balancer holds a node's load balancing state.
type balancer struct {
	// freed holds the number of slots freed in each recent tick.
	freed       [moveTicks]freedSlots
	speedometer placement.Speedometer
	straggler   string // slower node that this node offers to take jobs from
	anyBusy     bool   // whether any node has running jobs
	// lastHelpedAt is the last time that the slower node from which this node offers to take jobs was seen handing off
	// shards.
	lastHelpedAt time.Time
	// previousLoads holds the node loads from the previous tick if they were unbalanced, and is nil otherwise.
	previousLoads map[string]placement.Load
	// leaving maps each shard that is being moved off this node to the deadline of the move.
	leaving map[int]time.Time
	// noHandoffsAt is the last time this node had no pending shard handoffs.
	noHandoffsAt time.Time
	// movingUntil is the time until which this node tells its peers that it is moving shards.
	movingUntil time.Time
	borrowed    map[int]*residency
	rerouted    map[int]*reroutedShard
	// refused maps shards whose move was rejected to the time when it may be retried.
	refused map[int]time.Time
	// placedJobs counts the new jobs assigned to each node recently, which load reports do not reflect yet.
	placedJobs         map[string]int
	placedSince        time.Time
	degraded           bool      // whether the node is marked as low on resources
	changePendingSince time.Time // when the delay before toggling degraded began, or zero
}

// residency records when a shard was moved to this node and when it last had jobs.
type residency struct{ arrived, used time.Time }

func newBalancer() *balancer {
	return &balancer{
		noHandoffsAt: time.Now(),
		leaving:      map[int]time.Time{},
		borrowed:     map[int]*residency{},
		rerouted:     map[int]*reroutedShard{},
		refused:      map[int]time.Time{},
		placedJobs:   map[string]int{},
	}
}

// active reports whether load balancing is in progress.
func (b *balancer) active(now time.Time) bool {
	uneven := b.anyBusy || b.straggler != ""
	moving := len(b.leaving) > 0 || now.Before(b.movingUntil.Add(tickInterval))
	return uneven || moving || b.freed != [moveTicks]freedSlots{}
}

// balance reports this node's load and moves shards to other nodes if necessary.
func (s *slots) balance(ctx actor.Context, now time.Time) {
	b := s.balancer
	table := s.cfg.Balancing.Owners()
	running := s.scheduler.runningByShard()
	stable := s.trackOwnership(table, running, now)
	load, work := s.scheduler.load(func(w placement.Work) bool { return stable && b.mayMove(w, now) })
	copy(b.freed[1:], b.freed[:])
	b.freed[0] = s.scheduler.freed
	s.scheduler.freed = freedSlots{}
	for _, f := range b.freed {
		load.Turnover += f.other
		load.TurnoverHigh += f.high
	}
	load.Rate, load.Closed = s.cfg.Balancing.Capacity()
	load.Moving = now.Before(b.movingUntil)

	loads := s.peerLoads()
	s.renewIfImbalanced(ctx, loads)
	s.updateDegraded(loads, now)
	load = s.offerHelp(load, loads, now)
	moves := b.planMoves(s.cfg.Node, load, maps.Clone(loads), work)
	if len(moves) == 0 && !load.Moving {
		moves = placement.Relieve(s.cfg.Node, loads, work)
	}
	if len(moves) > 0 {
		load.Moving = true
		b.movingUntil = now.Add(settleTime)
	} else if stable {
		moves = s.idleShardMoves(now)
	}
	s.cfg.Balancing.Gossip.SetLoad(load)
	shardMoves := make([]ShardMove, len(moves))
	for i, m := range moves {
		shardMoves[i] = ShardMove{Shard: m.Shard, To: s.ownerNamed(m.To), Running: running[m.Shard]}
	}
	s.startMoves(ctx, shardMoves, now)
}

// offerHelp looks for a slower node whose jobs would finish sooner on this one. It returns this node's load report with
// that node's name added, which invites that node to hand over some of its shards.
func (s *slots) offerHelp(load placement.Load, loads map[string]placement.Load, now time.Time) placement.Load {
	b := s.balancer
	if loads[b.straggler].Moving {
		b.lastHelpedAt = now
	}
	load.Helps = b.straggler
	load = b.speedometer.Measure(load, s.cfg.Balancing.Transferred(), loads, now)
	if _, takesPart := loads[s.cfg.Node]; takesPart {
		loads[s.cfg.Node] = load
	}
	b.straggler = placement.Straggler(s.cfg.Node, loads)
	load.Helps = b.straggler
	b.anyBusy = false
	for _, l := range loads {
		b.anyBusy = b.anyBusy || l.Running > 0
	}
	return load
}

// updateDegraded marks the node as degraded when it runs low on resources while other nodes do not, and clears the mark on
// recovery.
func (s *slots) updateDegraded(loads map[string]placement.Load, now time.Time) {
	b := s.balancer
	othersAccept := false
	for name, l := range loads {
		accepts := name != s.cfg.Node && !l.Closed
		othersAccept = othersAccept || accepts
	}
	mayShed := b.degraded || othersAccept
	short := s.cfg.Balancing.Constrained() && mayShed
	delay := recoveryDelay
	if short {
		delay = shortageDelay
	}
	switch {
	case short == b.degraded:
		b.changePendingSince = time.Time{}
	case b.changePendingSince.IsZero():
		b.changePendingSince = now
	case now.Sub(b.changePendingSince) >= delay:
		b.degraded = short
		b.changePendingSince = time.Time{}
		s.cfg.Balancing.SetDegraded(short)
	}
}

// renewIfImbalanced renews this node's connection leases ahead of schedule if any node is moving shards or appears to
// be short of connections, so that connections are redistributed sooner.
func (s *slots) renewIfImbalanced(ctx actor.Context, loads map[string]placement.Load) {
	for _, l := range loads {
		// A node with both waiting jobs and free slots needs more connections. Getting them from another node takes three lease
		// renewals, which would be too slow at the normal interval.
		lacksConnections := l.Waiting > 0 && l.Free() > 0
		urgent := l.Moving || lacksConnections
		if len(loads) > 1 && urgent {
			s.renew(ctx)
			return
		}
	}
}

// planMoves returns the shard moves that would put idle capacity on other nodes to use.
func (b *balancer) planMoves(self string, own placement.Load, loads map[string]placement.Load, work []placement.Work) []placement.Move {
	before := b.previousLoads
	b.previousLoads = nil
	if _, takesPart := loads[self]; !takesPart || own.Moving || len(work) == 0 {
		return nil
	}
	for name, l := range loads {
		// The load of a node that is moving shards is unreliable. Use its previous load; otherwise nodes that plan
		// moves at the same time would block each other.
		if earlier, ok := before[name]; l.Moving && ok {
			loads[name] = earlier
		} else if l.Moving {
			return nil
		}
	}
	moves := placement.Balance(self, loads, work)
	// To avoid flapping, act only on an imbalance that lasts for two ticks.
	if before == nil && len(moves) > 0 {
		b.previousLoads = loads
		return nil
	}
	return moves
}

// peerLoads returns the loads of the nodes that can accept jobs. It returns nil until all of them have reported a
// load.
func (s *slots) peerLoads() map[string]placement.Load {
	reported := s.cfg.Balancing.Gossip.Loads()
	loads := map[string]placement.Load{}
	for _, m := range placement.Eligible(s.coordinator.topology.Members) {
		l, ok := reported[m.Name]
		switch {
		case !ok:
			return nil
		case m.State == placement.Alive && !m.Cordoned:
			loads[m.Name] = l
		}
	}
	return loads
}

// trackOwnership tracks arriving and departing shards, and reports whether shard ownership is stable.
func (s *slots) trackOwnership(table ownership.Table, running map[int][]string, now time.Time) (stable bool) {
	b := s.balancer
	requested := false
	for shard, row := range table {
		own := row.Owner.Node == s.cfg.Node
		handsOff := own && row.Next != ownership.Nobody
		requested = requested || handsOff
		if deadline, leaving := b.leaving[shard]; leaving {
			if now.Before(b.movingUntil) {
				b.movingUntil = now.Add(settleTime)
			}
			if !own || now.After(deadline) {
				s.endMove(shard)
			}
		}
		switch st := b.borrowed[shard]; {
		case !own || !row.Lent:
			delete(b.borrowed, shard)
		case st == nil:
			b.borrowed[shard] = &residency{now, now}
		case s.scheduler.queuedIn[shard] > 0 || len(running[shard]) > 0:
			st.used = now
		}
	}
	for shard, k := range b.rerouted {
		if s.scheduler.queuedIn[shard] > 0 || len(running[shard]) > 0 {
			k.used = now
		} else if now.Sub(k.used) >= returnAfter {
			delete(b.rerouted, shard)
		}
	}
	maps.DeleteFunc(b.refused, func(_ int, until time.Time) bool { return now.After(until) })
	if !requested {
		b.noHandoffsAt = now
	}
	// A handoff that takes longer than moveTimeout is waiting for a non-resumable job. That can take hours, so ignore it.
	settled := !requested || now.Sub(b.noHandoffsAt) > moveTimeout
	return table != nil && settled
}

// endMove clears the state of a finished or canceled shard move.
func (s *slots) endMove(shard int) {
	delete(s.balancer.leaving, shard)
	s.scheduler.resumeShard(shard)
}

// mayMove reports whether load balancing may move a shard to another node.
func (b *balancer) mayMove(w placement.Work, now time.Time) bool {
	if _, refused := b.refused[w.Shard]; refused || b.rerouted[w.Shard] != nil {
		return false
	}
	// This node just took over jobs from a slower node. Do not pass on a nearly finished job, which would only tie up
	// yet another node.
	nearlyDone := w.Running > 0 && w.Left < nearlyDoneTime
	if nearlyDone && now.Sub(b.lastHelpedAt) < minStay {
		return false
	}
	st := b.borrowed[w.Shard]
	return st == nil || now.Sub(st.arrived) >= minStay
}

// idleShardMoves returns the moves that send idle shards back to their default owners.
func (s *slots) idleShardMoves(now time.Time) (moves []placement.Move) {
	due := false
	for shard, st := range s.balancer.borrowed {
		_, leaving := s.balancer.leaving[shard]
		_, refused := s.balancer.refused[shard]
		home := s.coordinator.topology.Member(s.proposed[shard])
		homeAvailable := home != nil && home.Name != s.cfg.Node && home.State == placement.Alive
		if leaving || refused || !homeAvailable {
			continue
		}
		// Once one shard is due to be returned, also return those that have been idle for half as long, so that a
		// single write moves them all.
		if idle := now.Sub(st.used); idle >= returnAfter/2 {
			moves = append(moves, placement.Move{Shard: shard, To: home.Name})
			due = due || idle >= returnAfter
		}
	}
	if !due {
		return nil
	}
	return moves
}

// startMoves starts moving shards to other nodes.
func (s *slots) startMoves(ctx actor.Context, shardMoves []ShardMove, now time.Time) {
	if len(shardMoves) == 0 {
		return
	}
	for _, g := range shardMoves {
		s.balancer.leaving[g.Shard] = now.Add(moveTimeout)
		s.scheduler.suspendShard(g.Shard)
	}
	s.scope.Go(ctx, func(c context.Context) any { return &movesRejected{s.cfg.Balancing.MoveShards(c, shardMoves)} })
}

func (s *slots) onMovesRejected(ctx actor.Context, msg *movesRejected) {
	for _, shard := range msg.shards {
		s.endMove(shard)
		s.balancer.refused[shard] = time.Now().Add(minStay)
	}
	s.admit(ctx)
}

// place returns the node with the most capacity for a new job.
func (s *slots) place(now time.Time) string {
	if s.cfg.Balancing == nil {
		return ""
	}
	b := s.balancer
	if now.Sub(b.placedSince) > settleTime {
		clear(b.placedJobs)
		b.placedSince = now
	}
	node := placement.Roomiest(s.peerLoads(), b.placedJobs)
	b.placedJobs[node]++
	return node
}

// proposeOwners computes the preferred owner of each shard by hashing.
func (s *slots) proposeOwners() {
	if s.cfg.Balancing != nil {
		s.proposed = placement.Table(s.coordinator.topology.Members, record.Shards)
	}
}
