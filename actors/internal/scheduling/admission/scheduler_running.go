package admission

import "time"

// Slots limit the jobs that move bytes. A job that mostly waits for its host runs without a slot.

const (
	// silentAfter is how long a job may wait for its first response before its slot is lent.
	silentAfter = 3 * time.Second
	// On a crowded node, a host starts no job while maxPending of its jobs have no response. Each small file
	// that the host has delivered allows one more. Otherwise a few silent hosts would use up the open files.
	maxPending = 4
	// minLendable is how many jobs may run without a slot even if the node can afford few connections.
	minLendable = 32
)

// class says which limit a running job counts against.
type class int

const (
	// slotted jobs have a slot.
	slotted class = iota
	// light jobs are expected to be small; see scheduler_light.go.
	light
	// silent jobs have had no response for silentAfter. Only [scheduler.maxJobs] limits them.
	silent
	classes
)

// countClass counts a job that enters (1) or leaves (-1) its class.
func (s *scheduler) countClass(g *grant, n int) {
	s.inClass[g.class] += n
	if g.class == slotted {
		g.host.slotted += n
		s.update(g.host)
	}
}

func (s *scheduler) setClass(g *grant, c class) {
	s.countClass(g, -1)
	g.class = c
	s.countClass(g, 1)
}

// maxJobs returns how many jobs may run, with or without a slot.
func (s *scheduler) maxJobs() int { return max(s.nodeConnections, s.slots+max(s.slots, minLendable)) }

// freeSlots returns how many more jobs may get a slot.
func (s *scheduler) freeSlots() int {
	return max(0, min(s.slots-s.inClass[slotted], s.maxJobs()-len(s.running)))
}

func (s *scheduler) hasSlot() bool { return s.freeSlots() > 0 }

// crowded reports whether at least as many jobs run as the node has slots.
func (s *scheduler) crowded() bool { return len(s.running) >= s.slots }

// deservesSlot reports whether a host gets a slot although none is free. That is the case if the host has no running
// job while another host has several slots. Otherwise the large files of one slow host would stop all other hosts.
func (s *scheduler) deservesSlot(h *hostState) bool {
	unserved := h.running == 0 && h.slotted == 0
	return s.elastic && unserved && len(s.withSlots) < s.slots && len(s.running) < s.maxJobs()
}

// mayStart reports whether the node has room for a job. The job also needs a connection to its host.
func (s *scheduler) mayStart(e *waiter) bool {
	if s.crowded() && e.host.pending >= min(maxPending, s.slots)+e.host.quick {
		return false
	}
	if c := e.request.command; e.host.pending >= min(maxPending, c.slots) && s.isFull(c, true) {
		return false // or a host that is slow to respond would get any number of the command's jobs
	}
	return s.hasSlot() || s.mayStartLight(e) || s.deservesSlot(e.host)
}

// lendSlots frees the slots of jobs that have waited too long for a response.
func (s *scheduler) lendSlots(now time.Time) {
	for _, g := range s.running {
		switch waited := now.Sub(g.since); {
		case g.hasResponse():
		case waited >= silentAfter:
			if g.class != silent {
				g.host.distrust()
			}
			s.setClass(g, silent)
		case waited >= lightAfter && s.mayBeLight(&g.Request, g.host) && s.inClass[light] < maxLight:
			s.setClass(g, light)
		}
	}
}

func (g *grant) hasResponse() bool { return !g.responded.IsZero() }

// setProgress stores the report of a job. It reports whether another job may start as a result, or this one may open
// more connections.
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
	now := time.Now()
	first := !g.hasResponse()
	if first {
		g.responded = now
		g.host.pending--
		s.breakers.recordResponse(g.ID, g.Host, now)
	}
	if g.class == silent {
		s.setClass(g, slotted)
	}
	return s.noteSize(g, now) || (first && g.host.noRoom != nil)
}

// reconsider lets the hosts for which the node had no room wait for a slot again, so that preemption sees their jobs.
func (s *scheduler) reconsider(now time.Time) {
	for _, h := range s.heldBack {
		if h.noRoom != nil {
			s.clearNoRoom(h, now)
		}
	}
}

func (s *scheduler) clearNoRoom(h *hostState, now time.Time) {
	h.noRoom = nil
	s.update(h)
	s.unblock(h, now)
}
