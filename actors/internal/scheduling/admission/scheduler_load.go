package admission

import (
	"cmp"
	"container/heap"
	"maps"
	"slices"

	"godwit/cluster/placement"
)

const (
	// The size of a job that has not started is estimated from about sizesAveraged earlier jobs.
	// No job counts for more than maxSize bytes, so that sums do not overflow.
	sizesAveraged = 32
	maxSize       = 1 << 42
)

// load returns the load of the node, except for the fields that only the caller knows, and the work
// in the movable shards. A shard is movable if all its running jobs can resume and mayMove returns
// true for it.
func (s *scheduler) load(mayMove func(placement.Work) bool) (placement.Load, []placement.Work) {
	l := placement.Load{Slots: s.slots, Running: max(s.inClass[slotted], min(len(s.running), s.slots))}
	work := map[int]placement.Work{}
	pinned := map[int]bool{}
	for _, t := range s.tenants {
		if t.capped() {
			continue // its jobs would not run on another node either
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
		if !e.tenant.capped() {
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
		if g.preemptible() {
			l.Preemptible++
		}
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
	maps.DeleteFunc(work, func(shard int, w placement.Work) bool { return pinned[shard] || s.held[shard] != nil || !mayMove(w) })
	movable := slices.Collect(maps.Values(work))
	l.Offers = placement.Offers(movable)
	l.Spare = placement.SpareOf(movable)
	return l, movable
}

// runningByShard returns the ids of the running jobs.
func (s *scheduler) runningByShard() map[int][]string {
	ids := map[int][]string{}
	for id, g := range s.running {
		ids[g.shard] = append(ids[g.shard], id)
	}
	return ids
}

// hold withholds slots from the jobs of a shard until unhold is called, so that no job starts that
// a move would interrupt.
func (s *scheduler) hold(shard int) {
	if s.held[shard] == nil {
		s.held[shard] = &waiters{before: (*waiter).before}
	}
}

func (s *scheduler) unhold(shard int) {
	for h := s.held[shard]; h != nil && h.Len() > 0; {
		s.waiting.push(heap.Pop(h).(*waiter))
	}
	delete(s.held, shard)
}
