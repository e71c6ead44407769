package admission

import (
	"cmp"
	"container/heap"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"

	"godwit/cluster/placement"
)

const (
	sizesAveraged = 32      // number of recent jobs averaged to estimate an unknown size
	maxSize       = 1 << 42 // cap on a job's size in bytes, to prevent overflow
)

// load returns the node's current load and a summary of each shard that can be moved to another node.
func (s *scheduler) load(mayMove func(placement.Work) bool) (placement.Load, []placement.Work) {
	l := placement.Load{Slots: s.slots, Running: max(s.inClass[slotted], min(len(s.running), s.slots))}
	work := map[int]placement.Work{}
	pinned := map[int]bool{}
	for _, t := range s.byNamespace {
		if t.capped() {
			continue // the namespace is at its quota, so its jobs could not run on another node either
		}
		for shard, n := range t.queuedIn {
			w := work[shard]
			high := t.queuedHighIn[shard]
			bytes := int64(n) * s.meanSize
			work[shard] = placement.Work{
				Shard:       shard,
				Waiting:     w.Waiting + n,
				WaitingHigh: w.WaitingHigh + high,
				Remaining:   w.Remaining + bytes,
			}
			l.Waiting += n
			l.WaitingHigh += high
			l.Remaining += bytes
		}
	}
	for e := range s.queuedSizes {
		if !e.ns.capped() {
			correction := min(e.request.Size, maxSize) - s.meanSize
			w := work[e.shard]
			w.Remaining += correction
			work[e.shard] = w
			l.Remaining += correction
		}
	}
	for _, g := range s.running {
		remaining := cmp.Or(min(g.Size, maxSize), s.meanSize)
		if g.progress.Size > 0 {
			remaining = min(g.progress.Remaining, maxSize)
		}
		l.Remaining += remaining
		l.Preemptible += oneIf(g.preemptible())
		w := work[g.shard]
		if w.Running == 0 || g.progress.Left < w.Left {
			w.Left = g.progress.Left
		}
		w.Shard = g.shard
		w.Running++
		w.Unsaved += g.progress.Unsaved
		w.Remaining += remaining
		work[g.shard] = w
		pinned[g.shard] = pinned[g.shard] || !g.progress.Movable
	}
	maps.DeleteFunc(work, func(shard int, w placement.Work) bool {
		return pinned[shard] || s.migrating[shard] != nil || !mayMove(w)
	})
	l.Server = s.onlyServer()
	movable := slices.Collect(maps.Values(work))
	l.Offers = placement.Offers(movable)
	l.Spare = placement.SpareOf(movable)
	return l, movable
}

// onlyServer reports whether all running jobs use the same host, by returning a hash of its name. It returns 0 if they
// use several hosts or no jobs are running.
func (s *scheduler) onlyServer() (server uint64) {
	for _, g := range s.running {
		hash := xxhash.Sum64String(g.Host)
		if server != 0 && hash != server {
			return 0
		}
		server = hash
	}
	return server
}

// runningByShard returns the IDs of the running jobs, grouped by shard.
func (s *scheduler) runningByShard() map[int][]string {
	ids := map[int][]string{}
	for id, g := range s.running {
		ids[g.shard] = append(ids[g.shard], id)
	}
	return ids
}

// suspendShard prevents a shard's jobs from starting until resumeShard is called, since moving the shard would
// interrupt them.
func (s *scheduler) suspendShard(shard int) {
	if s.migrating[shard] == nil {
		s.migrating[shard] = &waiters{before: (*waiter).before}
	}
}

func (s *scheduler) resumeShard(shard int) {
	for h := s.migrating[shard]; h != nil && h.Len() > 0; {
		s.waiting.push(heap.Pop(h).(*waiter))
	}
	delete(s.migrating, shard)
}
