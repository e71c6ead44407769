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
	// refill determines how many jobs a node may receive beyond its free slots, as a multiple of the sending node's
	// [Load.Turnover]. The extra jobs keep the receiver busy for a few seconds even if they are short.
	refill = 8
	// A running job moves only if it has at least minLeft remaining.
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
	// weight returns a shard's weight, or 0 if the shard should not move under this measure.
	weight func(Work) int64
	// side evaluates a node's load under this measure.
	side func(Load) side
}

// side describes a node's load under one measure, both as a sender and as a receiver of shards.
type side struct {
	// surplus is the maximum weight that the node can give away, and shortfall is the weight that it can accept. The
	// last shard that moves may exceed either amount.
	surplus, shortfall int64
	// atLeast and atMost are lower and upper bounds on the node's level. Senders use atLeast and receivers use atMost,
	// so that uncertainty never causes a move.
	atLeast, atMost int64
	// refill is how much weight other nodes may take from this node beyond their shortfall.
	refill int64
}

// measures lists the rebalancing criteria in order of precedence. Gossip identifies them by index.
var measures = [measureCount]measure{
	// Jobs wait for a slot while another node has a free one.
	{
		weight: func(w Work) int64 { return when(w.Waiting > 0 && w.lasts() && w.Unsaved == 0, int64(w.jobs())) },
		side:   func(l Load) side { return queueSide(l, -l.room(), l.Turnover+l.TurnoverHigh) },
	},
	// High-priority jobs wait while another node runs lower-priority jobs.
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

// queueSide describes a node by its queue length, which is negative if the node has free capacity.
// Jobs that would get a slot before a move could finish are not moved.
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

// party is the state of a node during planning.
type party struct {
	side
	name  string
	offer Offer
	takes bool
}

// planner plans shard moves for one measure.
type planner struct {
	*measure
	self    string
	parties []*party
}

// plan returns the moves of this node, and reports whether any node has a move to make.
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
		if n.surplus > 0 && n.offer.Total > 0 && n.offer.Smallest > 0 && (best == nil || n.atLeast > best.atLeast) {
			best = n
		}
	}
	return best
}

// next returns the node that should receive the next shard of the node from, or nil if there is
// none. If from is the local node, next also returns the index of that shard in work.
func (p *planner) next(from *party, work []Work) (to *party, at int) {
	smallest := from.offer.Smallest
	for _, n := range p.parties {
		if n.takes && n != from && n.shortfall+from.refill > 0 && pays(from, n, smallest) && (to == nil || n.atMost < to.atMost) {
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

// pays reports whether moving the given weight leaves the receiver less loaded than the sender was.
func pays(from, to *party, weight int64) bool { return to.atMost+weight < from.atLeast }

// compare orders candidate shards by preference: first shards without running jobs, then shards with high-priority
// jobs, then shards that best equalize the two nodes' levels.
func (p *planner) compare(from, to *party, a, b Work) int {
	highest := func(w Work) int64 { return max(from.atLeast-p.weight(w), to.atMost+p.weight(w)) }
	return cmp.Or(
		cmp.Compare(min(a.Running, 1), min(b.Running, 1)), cmp.Compare(min(b.WaitingHigh, 1), min(a.WaitingHigh, 1)),
		cmp.Compare(highest(a), highest(b)), cmp.Compare(p.weight(a), p.weight(b)), cmp.Compare(a.Shard, b.Shard),
	)
}
