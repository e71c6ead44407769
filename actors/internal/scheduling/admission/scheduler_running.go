package admission

import "time"

// Slots limit the number of jobs that transfer data. A job that is mostly waiting for its host runs without a slot.

const (
	// slowResponseAfter is how long a job may wait for its first response before it loses its slot.
	slowResponseAfter = 3 * time.Second
	// maxPending is the initial limit on unanswered requests per host when the node is busy. It keeps a few unresponsive hosts from
	// exhausting the file descriptors.
	maxPending = 4
	// minExtraJobs is the minimum number of jobs that may run beyond the concurrency limit, even if connections are scarce.
	minExtraJobs = 32
)

// class says whether a running job counts against the concurrency limit and, if it does not, why it is exempt.
type class int

const (
	slotted          class = iota // counts against the concurrency limit
	slotless                      // exempt because it is expected to be small
	awaitingResponse              // exempt because its host is slow to respond
	classes
)

// countClass updates the counters when a job enters (n = 1) or leaves (n = -1) its class.
func (s *scheduler) countClass(g *runningJob, n int) {
	s.inClass[g.class] += n
	if g.class == slotted {
		g.host.slotted += n
		s.reindex(g.host)
	}
}

func (s *scheduler) setClass(g *runningJob, c class) {
	s.countClass(g, -1)
	g.class = c
	s.countClass(g, 1)
}

// maxJobs returns how many jobs may run, with or without a slot.
func (s *scheduler) maxJobs() int { return max(s.nodeConnections, s.slots+max(s.slots, minExtraJobs)) }

// freeSlots returns how many more jobs may get a slot.
func (s *scheduler) freeSlots() int {
	return max(0, min(s.slots-s.inClass[slotted], s.maxJobs()-len(s.running)))
}

func (s *scheduler) hasSlot() bool { return s.freeSlots() > 0 }

// atCapacity reports whether there are at least as many running jobs as slots.
func (s *scheduler) atCapacity() bool { return len(s.running) >= s.slots }

// mayExceedLimit reports whether a host with no running jobs may start one even though the concurrency limit has been
// reached. This prevents large files on one slow host from starving all other hosts.
func (s *scheduler) mayExceedLimit(h *hostState) bool {
	unserved := h.running == 0 && h.slotted == 0
	return s.elastic && unserved && len(s.withSlots) < s.slots && len(s.running) < s.maxJobs()
}

// mayStart reports whether the node has capacity for a job. It does not check for a free connection to the host.
func (s *scheduler) mayStart(e *waiter) bool {
	if s.atCapacity() && e.host.pending >= min(maxPending, s.slots)+e.host.smallFileCredit {
		return false
	}
	if e.host.pending >= min(maxPending, s.maxFiles) && s.isFull(true) {
		return false // otherwise a slow host could take an unlimited number of the command's jobs
	}
	return s.hasSlot() || s.mayStartSlotless(e) || s.mayExceedLimit(e.host)
}

// releaseWaitingSlots stops counting jobs against the concurrency limit while they wait for a slow host to respond.
func (s *scheduler) releaseWaitingSlots(now time.Time) {
	for _, g := range s.running {
		switch waited := now.Sub(g.since); {
		case g.hasResponse():
		case waited >= slowResponseAfter:
			if g.class != awaitingResponse {
				g.host.halveCredit()
			}
			s.setClass(g, awaitingResponse)
		case waited >= slotlessAfter && s.mayBeSlotless(&g.Request, g.host) && s.inClass[slotless] < maxSlotless:
			s.setClass(g, slotless)
		}
	}
}

func (g *runningJob) hasResponse() bool { return !g.responded.IsZero() }

// setProgress stores a job's progress report and reports whether scheduling should run again.
func (s *scheduler) setProgress(p *Progress) bool {
	g := s.running[p.ID]
	if g == nil {
		return false
	}
	if p.Size > 0 && g.progress.Size <= 0 {
		s.sizeSamples = min(s.sizeSamples+1, sizesAveraged)
		s.meanSize += (min(p.Size, maxSize) - s.meanSize) / s.sizeSamples
	}
	g.progress = *p
	g.setWanted(max(1, p.Connections))
	now := time.Now()
	first := !g.hasResponse()
	if first {
		g.responded = now
		g.host.pending--
		s.breakers.recordResponse(g.ID, g.Host, now)
	}
	if g.class == awaitingResponse {
		s.setClass(g, slotted)
	}
	return s.promoteIfLarge(g, now) || (first && g.host.capacityWaiter != nil)
}

// requeueBlocked moves jobs that were set aside because the node was full back to the main queue, because only jobs in
// that queue can preempt running ones.
func (s *scheduler) requeueBlocked(now time.Time) {
	for _, h := range s.blockedHosts {
		if h.capacityWaiter != nil {
			s.clearCapacityWaiter(h, now)
		}
	}
}

func (s *scheduler) clearCapacityWaiter(h *hostState, now time.Time) {
	h.capacityWaiter = nil
	s.reindex(h)
	s.unblock(h, now)
}
