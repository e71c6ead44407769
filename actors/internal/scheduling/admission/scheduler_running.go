package admission

import "time"

// If the host of a running job does not respond, the job keeps waiting and its slot is lent to other
// hosts.

const (
	// silentAfter is how long a job may wait for its first response before its slot is lent.
	silentAfter = 3 * time.Second
	// A host borrows no slot while maxPending of its jobs have no response, so that a second
	// unresponsive host takes only a few slots.
	maxPending = 4
	// minLendable is the lower bound of the limit on lent slots: a node may lend as many slots as
	// it has, or minLendable if that is more.
	minLendable = 32
)

// hasSlot reports whether a slot is free or can be borrowed.
func (s *scheduler) hasSlot() bool {
	return s.freeSlots() > 0 && s.usedSlots() < s.slots+max(s.slots, minLendable)
}

// mayUseSlot reports whether a job for a host may use the slot that hasSlot has found. No host ever
// has more slots than the node.
func (s *scheduler) mayUseSlot(host string) bool {
	return s.usedSlots() < s.slots || (s.perHost[host] < s.slots && s.pending[host] < maxPending)
}

// markSilent lends the slots of jobs that have waited too long for a response.
func (s *scheduler) markSilent(now time.Time) {
	for _, g := range s.running {
		if !g.responded && !g.silent && now.Sub(g.since) >= silentAfter {
			g.silent = true
			s.silent += g.parts()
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
	g.setWanted(max(1, p.Connections))
	first := !g.responded
	s.endPending(g)
	s.noteSize(g)
	return first
}

// endPending stops counting a job as one that waits for a response.
func (s *scheduler) endPending(g *grant) {
	if !g.responded {
		addCount(s.pending, g.Host, -1)
	}
	if g.silent {
		s.silent -= g.parts()
	}
	g.responded = true
	g.silent = false
}
