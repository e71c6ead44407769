package placement

import (
	"cmp"
	"time"
)

// Load is a node's workload, as reported through gossip. Loads can be compared with ==.
type Load struct {
	// Slots is the maximum number of jobs that the node runs concurrently.
	Slots int
	// Running counts the jobs that hold a slot. Waiting counts the jobs that are waiting only for a slot or for a
	// connection to their host. WaitingHigh counts the waiting jobs that have high priority.
	Running, Waiting, WaitingHigh int
	// Preemptible counts the running jobs that would yield their slot to a high-priority job.
	Preemptible int
	// Turnover and TurnoverHigh measure how quickly the node frees up slots. Each is the number of slots freed
	// recently, over about the time that a shard move takes. TurnoverHigh counts high-priority jobs, and Turnover all
	// others.
	Turnover, TurnoverHigh int
	// Remaining is the estimated number of bytes that running and waiting jobs have yet to transfer. Rate is the node's
	// rate limit in bytes per second, or 0 if it has none.
	Remaining, Rate int64
	// Speed is the node's throughput in bytes per second when it was last busy, or 0 if unknown. SlowSource is set if
	// the node's jobs were equally slow on another node. See [Speedometer].
	Speed      int64
	SlowSource bool
	// Server is a hash of the server that the node was using when Speed was measured. It is 0 if the server is unknown
	// or if there were several.
	Server uint64
	// Helps is the name of the lagging node whose jobs this node is offering to take over, if any. See [Straggler].
	Helps string
	// Spare is the cost of the cheapest shards that this node could hand off. Other nodes use it to decide whether they
	// can help this node finish sooner.
	Spare Spare
	// Closed is set while the node cannot run new jobs. Any job that it received would be paused.
	Closed bool
	// Moving reports whether the node has just handed off shards, in which case the reported loads may be out of date.
	Moving bool
	// Offers summarizes the shards that the node could give to a node with free slots; see [Offers].
	Offers [measureCount]Offer
}

// Free returns the number of free slots.
func (l Load) Free() int { return max(0, l.Slots-l.Running) }

// room returns how many more jobs would get a slot immediately. It is negative if jobs are waiting
// for a slot.
func (l Load) room() int { return l.Slots - l.Running - l.Waiting }

// speed returns the lower of the measured speed and the rate limit, or 0 if the node has neither.
func (l Load) speed() int64 { return min(cmp.Or(l.Speed, l.Rate), cmp.Or(l.Rate, l.Speed)) }

// Spare holds the cost of moving a node's cheapest shard, measured in bytes that the new owner would have to transfer.
// Lossless is the cost among shards that can move without losing progress, and Lossy is the cost among the rest. A
// field is 0 if there is no such shard.
type Spare struct{ Lossless, Lossy int64 }

// SpareOf computes [Load.Spare], the cost of moving a node's cheapest shards. work lists the shards that are safe to
// move.
func SpareOf(work []Work) (spare Spare) {
	for _, w := range work {
		smallest := &spare.Lossless
		if w.Unsaved > 0 {
			smallest = &spare.Lossy
		}
		if w.lasts() && w.cost() > 0 && (*smallest == 0 || w.cost() < *smallest) {
			*smallest = w.cost()
		}
	}
	return spare
}

// Offer summarizes the shards that a node could hand off, for a single rebalancing criterion. It holds their total load
// and the load of the smallest shard.
type Offer struct{ Total, Smallest int64 }

// Work summarizes the jobs in a shard that is safe to move.
type Work struct {
	Shard                         int
	Running, Waiting, WaitingHigh int
	// Remaining estimates the bytes that the jobs have left. Unsaved is the number of bytes already transferred that a
	// new owner would have to transfer again.
	Remaining, Unsaved int64
	// Left is the time until the first running job finishes.
	Left time.Duration
}

func (w Work) jobs() int { return w.Running + w.Waiting }

// cost returns the number of bytes that a new owner would have to transfer.
func (w Work) cost() int64 { return w.Remaining + w.Unsaved }

// lasts reports whether every running job will keep running long enough to make moving the shard worthwhile.
func (w Work) lasts() bool { return w.Running == 0 || w.Left >= minLeft }

// Offers computes [Load.Offers]. For each rebalancing criterion, it returns the total weight of the shards in work that
// could be handed off, and the weight of the smallest one.
func Offers(work []Work) (offers [measureCount]Offer) {
	for i, m := range measures {
		for _, w := range work {
			weight := m.weight(w)
			o := &offers[i]
			if weight > 0 {
				if o.Total == 0 || weight < o.Smallest {
					o.Smallest = weight
				}
				o.Total += weight
			}
		}
	}
	return offers
}

// Roomiest returns the node with the lowest ratio of jobs to slots, or "" if no node accepts jobs. added counts the
// jobs recently placed on each node, which its load may not include yet.
func Roomiest(loads map[string]Load, added map[string]int) string {
	best := ""
	least := 0.0
	for name, l := range loads {
		if l.Closed || l.Slots <= 0 {
			continue
		}
		demand := float64(l.Running+l.Waiting+added[name]+1) / float64(l.Slots)
		winsTie := demand == least && name < best
		better := demand < least || winsTie
		if best == "" || better {
			best = name
			least = demand
		}
	}
	return best
}
