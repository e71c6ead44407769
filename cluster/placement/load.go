package placement

import (
	"cmp"
	"time"
)

// Load is a node's workload, as reported through gossip. Loads can be compared with ==.
type Load struct {
	// Slots is how many jobs the node runs at a time.
	Slots int
	// Running counts the jobs that hold a slot. Waiting counts the jobs that are waiting only for a slot or for a
	// connection to their host. WaitingHigh counts the waiting jobs that have high priority.
	Running, Waiting, WaitingHigh int
	// Preemptible counts the running jobs that would yield their slot to a high-priority job.
	Preemptible int
	// TurnoverHigh is the number of slots that high-priority jobs freed in the time that one shard move takes. Turnover
	// is the same count for all other jobs.
	Turnover, TurnoverHigh int
	// Remaining is an estimate of the bytes that running and waiting jobs have left. Rate is the
	// node's limit in bytes per second, 0 for none.
	Remaining, Rate int64
	// Speed is the node's throughput in bytes per second when it was last busy, or 0 if unknown. SlowSource is set if
	// the node's jobs were equally slow on another node. See [Speedometer].
	Speed      int64
	SlowSource bool
	// Server is a hash of the server with which Speed was measured, or 0 if there were several or it is unknown.
	Server uint64
	// Helps names the node from which this node offers to take jobs, or is empty; see [Straggler].
	Helps string
	// Spare summarizes the shards that the node could give to a helper.
	Spare Spare
	// Closed is set if the node would pause any new job.
	Closed bool
	// Moving is set if the node just moved shards away, which the reported loads may not reflect yet.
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

// Spare holds the cost of a node's cheapest movable shard, in bytes that the receiver would have to transfer. Lossless
// covers shards without unsaved bytes, and Lossy covers the others. 0 means that there is no such shard.
type Spare struct{ Lossless, Lossy int64 }

// SpareOf returns the value of [Load.Spare] for a node's movable shards.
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

// Offer summarizes a node's movable shards under one measure. It holds their total weight and the
// weight of the smallest shard.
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

// lasts reports whether every running job has enough time left to be worth a move.
func (w Work) lasts() bool { return w.Running == 0 || w.Left >= minLeft }

// Offers returns the value of [Load.Offers] for a node's movable shards.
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
		if best == "" || demand < least || (demand == least && name < best) {
			best = name
			least = demand
		}
	}
	return best
}
