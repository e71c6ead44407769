package admission

import (
	"cmp"
	"slices"
	"time"
)

// Downloading a small file from a distant host is mostly waiting, so such jobs may exceed the concurrency limit. File sizes are
// not known in advance, so the number of extra jobs grows while files turn out to be small and shrinks when they are large.

const (
	// maxSlotless is the maximum number of small transfers that may run in excess of the concurrency limit.
	maxSlotless = 384
	largeSize   = 1 << 20 // size in bytes at which a transfer counts as large
	// largeTime is how long a transfer may run before it counts as large regardless of its size. This keeps hundreds of
	// files from sharing a slow link.
	largeTime = 2 * time.Second
	// minSlotlessTime is the shortest transfer time that suggests latency is the bottleneck, so that more concurrency would help.
	minSlotlessTime = 20 * time.Millisecond
	// slotlessAfter is how long a small transfer waits for a response before it stops counting against the concurrency limit.
	slotlessAfter = 500 * time.Millisecond
)

// isRemoteTransfer reports whether the job is a network transfer, as opposed to a sync batch or a local copy.
func (r *Request) isRemoteTransfer() bool { return r.MaxConnections == 0 && r.Host != localDisks }

// mayBeSlotless reports whether a job is probably small enough to be exempt from the concurrency limit.
func (s *scheduler) mayBeSlotless(r *Request, h *hostState) bool {
	return s.elastic && r.isRemoteTransfer() && !r.Started && h.large <= h.smallFileCredit
}

// hasSlotlessCapacity reports whether another small transfer may start outside the concurrency limit.
func (s *scheduler) hasSlotlessCapacity() bool {
	// A transfer that turns out to be large takes a slot even if none is free, so stop starting new ones once twice the
	// configured number of slots is in use.
	return s.inClass[slotless] < s.slotlessLimit && s.inClass[slotted] < 2*s.slots && len(s.running) < s.maxJobs()
}

func (s *scheduler) mayStartSlotless(e *waiter) bool {
	return s.hasSlotlessCapacity() && s.mayBeSlotless(&e.request, e.host)
}

// promoteIfLarge counts a transfer against the concurrency limit if it turned out to be large, and reports whether it did.
func (s *scheduler) promoteIfLarge(g *runningJob, now time.Time) bool {
	small := g.progress.Size < largeSize && now.Sub(g.responded) < largeTime
	becameLarge := !small && !g.large
	mayPromote := s.elastic && g.isRemoteTransfer()
	if !becameLarge || !mayPromote {
		return false
	}
	g.large = true
	g.host.large++
	s.slotlessLimit = max(0, s.slotlessLimit-2)
	g.host.halveCredit()
	s.setClass(g, slotted)
	s.allowMoreConnections(g)
	return true
}

func (h *hostState) halveCredit() { h.smallFileCredit /= 2 }

// recordCompletion updates the host's counters when a job finishes. A small transfer that finished quickly raises the
// number of small transfers that may run beyond the concurrency limit.
func (s *scheduler) recordCompletion(g *runningJob, now time.Time) {
	switch took := now.Sub(g.since); {
	case !g.hasResponse():
		g.host.pending--
	case g.large:
		g.host.large--
	case s.elastic && g.isRemoteTransfer() && took < slowResponseAfter:
		g.host.smallFileCredit = min(g.host.smallFileCredit+1, maxSlotless)
		if took >= minSlotlessTime {
			s.slotlessLimit = min(s.slotlessLimit+1, maxSlotless)
		}
	}
}

// trimSlotlessLimit lowers the limit on small transfers when it is mostly unused. Otherwise a later burst of files that turn out
// to be large could start hundreds of them at once.
func (s *scheduler) trimSlotlessLimit() { s.slotlessLimit = min(s.slotlessLimit, 2*len(s.running)) }

// excessLargeJobs returns the large transfers that must stop to bring the node back within its concurrency limit.
func (s *scheduler) excessLargeJobs(now time.Time) []*runningJob {
	var large []*runningJob
	for _, g := range s.running {
		if g.large && now.Sub(g.preempted) >= releaseTimeout {
			large = append(large, g)
		}
	}
	excess := len(large) - s.slots
	if excess <= 0 {
		return nil
	}
	slices.SortFunc(large, func(a, b *runningJob) int { return a.since.Compare(b.since) })
	perHost := map[string]int{}
	position := map[*runningJob]int{}
	for _, g := range large {
		perHost[g.Host]++
		position[g] = perHost[g.Host]
	}
	large = slices.DeleteFunc(large, func(g *runningJob) bool {
		// Do not stop a host's only transfer. It would restart immediately, because a host with no running transfers
		// may exceed the limit.
		onlyOneOfHost := position[g] == 1 && len(perHost) <= s.slots
		return !g.interruptible() || onlyOneOfHost
	})
	slices.SortFunc(large, func(a, b *runningJob) int {
		// Stop low-priority transfers first, then the newest ones from the busiest hosts.
		return cmp.Or(cmp.Compare(a.urgency(), b.urgency()), cmp.Compare(position[b], position[a]), b.since.Compare(a.since))
	})
	victims := large[:min(excess, len(large))]
	s.slotlessLimit = max(0, s.slotlessLimit-2*len(victims)) // otherwise more large files would replace them
	for _, g := range victims {
		g.markPreempted(now)
	}
	return victims
}
