package placement

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// maxMoves is the maximum number of shard moves in one plan, across all nodes.
	maxMoves = 256
	// refill limits how many jobs a node may be sent beyond its free slots, as a multiple of the sender's
	// [Load.Turnover]. The extra jobs keep the receiver busy for a few seconds even if each job is short.
	refill = 8
	// minLeft is how much run time a running job must have left for it to be worth moving to another node.
	minLeft = 2 * time.Second
)

// Move reassigns a shard to another node.
type Move struct {
	Shard int
	To    string
}

// A measure is one criterion for rebalancing. It assigns each node a level, which expresses how loaded the node is, and
// each shard a weight, which is the shard's contribution to the load. A shard moves only if the receiver's new level is
// below the sender's old level. Each move therefore lowers the higher of the two levels, and moving the shard back is
// never an improvement.
type measure struct {
	// weight returns how much a shard contributes to a node's load, or 0 if the shard should not be moved to balance
	// this kind of load.
	weight func(Work) int64
	// side computes how loaded a node is according to this rebalancing criterion.
	side func(Load) side
}

// side describes a node's load according to one rebalancing criterion, including how much it can give away or accept.
type side struct {
	// surplus is the total shard weight that the node can give away, and shortfall is the total that it can accept.
	// Shards cannot be split, so the last move may exceed either amount.
	surplus, shortfall int64
	// atLeast and atMost are lower and upper bounds on how loaded the node is. A node that gives away shards is judged
	// by atLeast and one that receives them by atMost, so that an imprecise estimate never causes a move.
	atLeast, atMost int64
	// refill is the extra shard weight that other nodes may take from this node, beyond what they can use immediately,
	// to keep their slots busy.
	refill int64
}

// measures lists the rebalancing criteria in order of precedence. Gossip identifies them by index.
var measures = [measureCount]measure{
	// Rebalance when jobs are waiting for a slot while another node has a free one.
	{
		weight: func(w Work) int64 { return when(w.Waiting > 0 && w.lasts() && w.Unsaved == 0, int64(w.jobs())) },
		side:   func(l Load) side { return queueSide(l, -l.room(), l.Turnover+l.TurnoverHigh) },
	},
	// Rebalance when high-priority jobs are waiting while another node runs lower-priority jobs.
	{
		weight: func(w Work) int64 { return when(w.Running == 0, int64(w.WaitingHigh)) },
		side: func(l Load) side {
			return queueSide(l, l.WaitingHigh-l.Free()-l.Preemptible-l.Turnover, l.TurnoverHigh)
		},
	},
}

const measureCount = 2

func when(condition bool, n int64) int64 {
	if condition {
		return n
	}
	return 0
}

// queueSide returns a node's load based on its queue length, which is negative if the node has free capacity. Jobs that
// would start before a shard move could finish do not count toward the surplus.
func queueSide(l Load, length, turnover int) side {
	stuck := int64(length - turnover)
	return side{
		surplus:   when(l.Free() == 0, stuck),
		shortfall: int64(-length),
		atLeast:   stuck,
		atMost:    int64(length),
		refill:    int64(refill * turnover),
	}
}

// Balance returns the shards that the node self should move to nodes with free slots. loads holds all nodes that may
// receive jobs, including self, and work lists self's movable shards.
//
// Every node plans the moves of all nodes, based on their [Load.Offers], but executes only its own moves. This keeps
// several nodes from filling the same free slot.
func Balance(self string, loads map[string]Load, work []Work) []Move {
	for i := range measures {
		p := planner{measure: &measures[i], self: self}
		for _, name := range slices.Sorted(maps.Keys(loads)) {
			l := loads[name]
			n := &party{name: name, side: p.side(l), offer: l.Offers[i]}
			n.takes = n.shortfall > 0 && !l.Closed
			p.parties = append(p.parties, n)
		}
		if moves, planned := p.plan(work); planned {
			return moves
		}
	}
	return nil
}

// party is a node that may give away or receive shards in a rebalancing plan.
type party struct {
	side
	name  string
	offer Offer
	takes bool
}

// planner plans the shard moves for a single rebalancing criterion.
type planner struct {
	*measure
	self    string
	parties []*party
}

// plan returns the shard moves that the local node should make, and reports whether it planned a move for any node.
func (p *planner) plan(work []Work) (moves []Move, planned bool) {
	work = slices.DeleteFunc(slices.Clone(work), func(w Work) bool { return p.weight(w) <= 0 })
	for n := 0; n < maxMoves; {
		from := p.fullest()
		if from == nil {
			break
		}
		to, at := p.next(from, work)
		if to == nil {
			from.surplus = 0
			continue
		}
		weight := from.offer.Smallest
		if from.name == p.self {
			weight = p.weight(work[at])
			moves = append(moves, Move{Shard: work[at].Shard, To: to.name})
			work = slices.Delete(work, at, at+1)
		}
		from.surplus -= weight
		from.atLeast -= weight
		from.offer.Total -= weight
		from.takes = false
		to.shortfall -= weight
		to.atMost += weight
		to.surplus = 0
		planned = true
		n++
	}
	return moves, planned
}

// fullest returns the most loaded node that has shards to give away, or nil.
func (p *planner) fullest() (best *party) {
	for _, n := range p.parties {
		canGive := n.surplus > 0 && n.offer.Total > 0 && n.offer.Smallest > 0
		fuller := best == nil || n.atLeast > best.atLeast
		if canGive && fuller {
			best = n
		}
	}
	return best
}

// next plans one shard move away from the node from. It returns the node that should receive the shard, or nil if no
// move is worthwhile. If from is the local node, next also chooses the shard and returns its index in work.
func (p *planner) next(from *party, work []Work) (to *party, at int) {
	smallest := from.offer.Smallest
	for _, n := range p.parties {
		if !n.takes || n == from {
			continue
		}
		worthwhile := n.shortfall+from.refill > 0 && pays(from, n, smallest)
		emptier := to == nil || n.atMost < to.atMost
		if worthwhile && emptier {
			to = n
		}
	}
	if to == nil || from.name != p.self {
		return to, 0
	}
	at = -1
	for i, w := range work {
		if pays(from, to, p.weight(w)) && (at < 0 || p.compare(from, to, w, work[at]) < 0) {
			at = i
		}
	}
	if at < 0 {
		return nil, 0
	}
	return to, at
}

// pays reports whether a shard move is worthwhile, that is, whether the receiver would still be less loaded than the
// sender was before the move.
func pays(from, to *party, weight int64) bool { return to.atMost+weight < from.atLeast }

// compare orders the candidates for a shard move. It prefers shards without running jobs, then shards with
// high-priority jobs, and then the shard that best evens out the load of the two nodes.
func (p *planner) compare(from, to *party, a, b Work) int {
	highest := func(w Work) int64 { return max(from.atLeast-p.weight(w), to.atMost+p.weight(w)) }
	return cmp.Or(
		cmp.Compare(min(a.Running, 1), min(b.Running, 1)), cmp.Compare(min(b.WaitingHigh, 1), min(a.WaitingHigh, 1)),
		cmp.Compare(highest(a), highest(b)), cmp.Compare(p.weight(a), p.weight(b)), cmp.Compare(a.Shard, b.Shard),
	)
}
