package admission

import (
	"time"

	"godwit/transfer/request"
)

// A running job can lose its slot in two ways. If its host does not respond, the job keeps waiting
// and its slot is lent to other hosts. If it has low priority and can resume, a job of high
// priority preempts it.

const (
	// silentAfter is how long a job may wait for its first response before its slot is lent.
	silentAfter = 3 * time.Second
	// A host borrows no slot while maxPending of its jobs have no response, so that another silent
	// host takes only a few.
	maxPending = 4
	// minLendable is how many slots may be lent on a node that has fewer.
	minLendable = 32
	// preemptAfter is how long a job of high priority waits for a slot to become free.
	preemptAfter = time.Second
)

// hasSlot reports whether a slot is free or can be borrowed.
func (s *scheduler) hasSlot() bool {
	return len(s.running)-s.silent < s.slots && len(s.running) < s.slots+max(s.slots, minLendable)
}

// mayUseSlot reports whether a job for a host may use the slot that hasSlot has found. No host ever
// has more jobs than the node has slots.
func (s *scheduler) mayUseSlot(host string) bool {
	return len(s.running) < s.slots || s.perHost[host] < s.slots && s.pending[host] < maxPending
}

// markSilent lends the slots of jobs that have waited too long for a response.
func (s *scheduler) markSilent(now time.Time) {
	for _, g := range s.running {
		if !g.responded && !g.silent && now.Sub(g.since) >= silentAfter {
			g.silent = true
			s.silent++
		}
	}
}

// setProgress stores the report of a job, and reports whether it is the first.
func (s *scheduler) setProgress(p *Progress) bool {
	g := s.running[p.ID]
	if g == nil {
		return false
	}
	if p.Size > 0 && g.progress.Size <= 0 {
		s.sized = min(s.sized+1, sizesAveraged)
		s.meanSize += (min(p.Size, maxSize) - s.meanSize) / s.sized
	}
	g.progress = *p
	first := !g.responded
	s.endPending(g)
	return first
}

// endPending stops counting a job as one that waits for a response.
func (s *scheduler) endPending(g *grant) {
	if !g.responded {
		addCount(s.pending, g.Host, -1)
	}
	if g.silent {
		s.silent--
	}
	g.responded, g.silent = true, false
}

// preemptible reports whether the job would give its slot to one of high priority.
func (g *grant) preemptible() bool {
	return g.progress.Priority == request.PriorityLow && g.progress.Resumable && g.progress.Left >= preemptAfter && !g.idle
}

// preempt returns the jobs that must free their slots or connections for jobs of high priority.
// The caller leaves them time to do so before the next call.
func (s *scheduler) preempt(now time.Time) (victims []*grant) {
	overdue := func(q *queue) bool {
		e := q.high.first
		return e != nil && now.Sub(e.since) >= preemptAfter && !s.busy[e.request.Host].After(now) && s.held[e.shard] == nil
	}
	add := func(host string) {
		if g := s.victim(host); g != nil {
			g.progress.Resumable = false // until its next report
			victims = append(victims, g)
		}
	}
	if !s.hasSlot() && overdue(s.waiting) {
		host := s.waiting.high.first.request.Host
		if s.connections[host] < s.limit(host, now) {
			host = ""
		}
		add(host)
	}
	for host, q := range s.blocked {
		// Jobs with several connections close some without being stopped.
		if overdue(q) && s.perHost[host] >= s.limit(host, now) {
			add(host)
		}
	}
	return victims
}

// victim returns the preemptible job that has started last, or nil. With a host, only the jobs of
// that host count.
func (s *scheduler) victim(host string) (last *grant) {
	for _, g := range s.running {
		if g.preemptible() && (host == "" || g.Host == host) && (last == nil || g.since.After(last.since)) {
			last = g
		}
	}
	return last
}
