package admission

import (
	"cmp"
	"slices"
	"time"
)

// A small file of a distant host spends its time waiting for a response, so it may run without a slot. Such a job is
// called light. Sizes are unknown until the response. Each small transfer therefore allows one more light job, and each
// large one two fewer.

const (
	// maxLight is how many light jobs may run.
	maxLight = 384
	// A transfer is large if it has largeSize bytes, or is unfinished largeTime after its response. The time
	// keeps hundreds of small files from sharing a slow link.
	largeSize = 1 << 20
	largeTime = 2 * time.Second
	// A transfer that takes less than minLightTime has no latency to hide.
	minLightTime = 20 * time.Millisecond
	// lightAfter is how long a transfer with a slot waits for its response before it becomes light.
	lightAfter = 500 * time.Millisecond
)

// isRemoteTransfer reports whether the job is neither a batch nor a copy between local folders.
func (r *Request) isRemoteTransfer() bool { return r.MaxConnections == 0 && r.Host != localDisks }

// mayBeLight reports whether nothing suggests that a job is large.
func (s *scheduler) mayBeLight(r *Request, h *hostState) bool {
	return s.elastic && r.isRemoteTransfer() && !r.Started && h.large <= h.quick
}

// hasLightRoom reports whether one more light job may run. A light job that turns out to be large takes a slot
// even if none is free, and may be unable to give it back. So none starts while twice the slots are in use.
func (s *scheduler) hasLightRoom() bool {
	return s.inClass[light] < s.lightLimit && s.inClass[slotted] < 2*s.slots && len(s.running) < s.maxJobs()
}

func (s *scheduler) mayStartLight(e *waiter) bool {
	return s.hasLightRoom() && s.mayBeLight(&e.request, e.host)
}

// noteSize reports whether a transfer has just turned out to be large, and gives it a slot in that case.
func (s *scheduler) noteSize(g *grant, now time.Time) bool {
	small := g.progress.Size < largeSize && now.Sub(g.responded) < largeTime
	if small || g.large || !s.elastic || !g.isRemoteTransfer() {
		return false
	}
	g.large = true
	g.host.large++
	s.lightLimit = max(0, s.lightLimit-2)
	g.host.distrust()
	s.setClass(g, slotted)
	s.widen(g)
	return true
}

// distrust halves the credit that a host has for its small files.
func (h *hostState) distrust() { h.quick /= 2 }

// noteEnd learns from a job that has left its host.
func (s *scheduler) noteEnd(g *grant, now time.Time) {
	switch took := now.Sub(g.since); {
	case !g.hasResponse():
		g.host.pending--
	case g.large:
		g.host.large--
	case s.elastic && g.isRemoteTransfer() && took < silentAfter:
		g.host.quick = min(g.host.quick+1, maxLight)
		if took >= minLightTime {
			s.lightLimit = min(s.lightLimit+1, maxLight)
		}
	}
}

// trimLightLimit takes back an unused limit, with which a later list could start hundreds of large files.
func (s *scheduler) trimLightLimit() { s.lightLimit = min(s.lightLimit, 2*len(s.running)) }

// surplus returns the transfers that must queue again because more large ones run than the node has slots. It
// prefers low priorities, and then the latest transfers of the hosts that have the most.
func (s *scheduler) surplus(now time.Time) []*grant {
	var large []*grant
	for _, g := range s.running {
		if g.large && now.Sub(g.preempted) >= releaseTime {
			large = append(large, g)
		}
	}
	excess := len(large) - s.slots
	if excess <= 0 {
		return nil
	}
	slices.SortFunc(large, func(a, b *grant) int { return a.since.Compare(b.since) })
	perHost := map[string]int{}
	position := map[*grant]int{}
	for _, g := range large {
		perHost[g.Host]++
		position[g] = perHost[g.Host]
	}
	large = slices.DeleteFunc(large, func(g *grant) bool {
		// A host that lost its only slot would get it back at once; see deservesSlot.
		return !g.interruptible() || (position[g] == 1 && len(perHost) <= s.slots)
	})
	slices.SortFunc(large, func(a, b *grant) int {
		return cmp.Or(cmp.Compare(a.urgency(), b.urgency()), cmp.Compare(position[b], position[a]), b.since.Compare(a.since))
	})
	victims := large[:min(excess, len(large))]
	s.lightLimit = max(0, s.lightLimit-2*len(victims)) // or their places would go to more large files
	for _, g := range victims {
		g.markPreempted(now)
	}
	return victims
}
