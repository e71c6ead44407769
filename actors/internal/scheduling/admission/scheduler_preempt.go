package admission

import (
	"cmp"
	"slices"
	"time"

	"godwit/transfer/request"
)

// A resumable job can be preempted for three reasons: to make room for a high-priority job, to give another namespace its fair
// share, or to let a job for another host start.

const (
	// preemptAfter is how long a high-priority job waits for a free slot before it preempts another job.
	preemptAfter = time.Second
	// reclaimAfter is how long a namespace stays below its share before it preempts another namespace's job.
	reclaimAfter = 30 * time.Second
	// hostStarvedAfter is how long a host may have no running job before another host's job is preempted for it.
	hostStarvedAfter = 5 * time.Second
	// releaseTimeout is how long to wait for a preempted job to stop before preempting another one.
	releaseTimeout = 2 * time.Second
)

// interruptible reports whether the job can be stopped without losing progress and is not about to finish anyway.
func (g *runningJob) interruptible() bool {
	return g.progress.Resumable && g.progress.Left >= preemptAfter && !g.idle
}

// uses reports whether the job is for the given host. An empty name matches every host.
func (g *runningJob) uses(host string) bool { return host == "" || g.Host == host }

// preemptible reports whether a high-priority job can preempt this job.
func (g *runningJob) preemptible() bool {
	return g.progress.Priority == request.PriorityLow && g.interruptible()
}

// pickVictim marks and returns the matching job with the lowest priority, preferring the most recently started one. It returns
// nil if no running job matches.
func (s *scheduler) pickVictim(now time.Time, matches func(*runningJob) bool) []*runningJob {
	var best *runningJob
	for _, g := range s.running {
		if matches(g) && (best == nil || cmp.Or(cmp.Compare(g.urgency(), best.urgency()), best.since.Compare(g.since)) < 0) {
			best = g
		}
	}
	if best == nil {
		return nil
	}
	best.markPreempted(now)
	return []*runningJob{best}
}

// markPreempted records that a job was asked to stop, so that it is not asked twice.
func (g *runningJob) markPreempted(now time.Time) {
	g.progress.Resumable = false
	g.preempted = now
}

func (g *runningJob) urgency() int {
	switch g.progress.Priority {
	case request.PriorityLow:
		return -1
	case request.PriorityHigh:
		return 1
	}
	return 0
}

// preempt returns the jobs to stop in favor of high-priority jobs. Give them time to stop before calling it again.
func (s *scheduler) preempt(now time.Time) (victims []*runningJob) {
	overdue := func(q *groupQueue) bool {
		e := q.high.first
		return e != nil && now.Sub(e.since) >= preemptAfter && !e.pausedUntil().After(now) && s.migrating[e.shard] == nil
	}
	add := func(t *namespaceState, host string) {
		victims = append(victims, s.pickVictim(now, func(g *runningJob) bool {
			return g.ns == t && g.preemptible() && g.uses(host)
		})...)
	}
	for t, q := range s.waiting.of {
		full := !s.hasSlot() || t.capped()
		if full && overdue(q) {
			add(t, s.saturatedHost(q.high.first, now))
		}
	}
	for t, q := range s.overLimit.of {
		if overdue(q) && s.isFull(false) {
			add(t, "")
		}
	}
	for _, h := range s.blockedHosts {
		if h.blocked == nil {
			continue
		}
		for t, q := range h.blocked.of {
			// Preempt only if the host has at least as many running jobs as connections. With fewer jobs, one of them
			// can give up a spare connection and keep running.
			if overdue(q) && h.running >= s.limit(h, now) {
				add(t, h.name)
			}
		}
	}
	return victims
}

// preemptForHost returns a job to stop so that a host with no running jobs is not starved.
func (s *scheduler) preemptForHost(now time.Time) []*runningJob {
	// In elastic mode, a starved host may exceed the concurrency limit, so there is no need to preempt.
	if s.elastic || s.hasSlot() || s.preemptionPending("", now) {
		return nil
	}
	for t, q := range s.waiting.of {
		e := q.next(false)
		r := &e.request
		if now.Sub(e.since) < hostStarvedAfter || e.host.running > 0 || s.notBefore(e).After(now) || !s.hasConnection(t, e.host, now) {
			continue
		}
		found := s.pickVictim(now, func(g *runningJob) bool {
			isPeer := g.ns == t && g.Group == r.Group && g.progress.Priority == r.Priority
			return isPeer && t.usage.slots[g.path().usageKey(hostLevel)] > 1 && g.interruptible()
		})
		if found != nil {
			return found
		}
	}
	return nil
}

// saturatedHost returns the job's host if it has no free connections, and "" otherwise.
func (s *scheduler) saturatedHost(e *waiter, now time.Time) string {
	if h := e.host; h.connections >= s.limit(h, now) {
		return h.name
	}
	return ""
}

// shortfall records that a namespace has less than its share of a resource.
type shortfall struct {
	ns *namespaceState
	// host is the host to which the namespace needs another connection. It is empty if the namespace only needs a concurrency slot.
	host string
	// claims holds the fair share and the number of running jobs of every namespace.
	claims []claim
}

// reclaim returns the jobs to stop so that other namespaces get their fair share of slots and connections.
func (s *scheduler) reclaim(now time.Time) (victims []*runningJob) {
	shortfalls := slices.Concat(s.slotShortfalls(now), s.hostShortfalls(now))
	for _, t := range s.byNamespace {
		if slices.ContainsFunc(shortfalls, func(f shortfall) bool { return f.ns == t }) {
			t.belowSince = cmp.Or(t.belowSince, now)
		} else {
			t.belowSince = time.Time{}
		}
		t.overdue = !t.belowSince.IsZero() && now.Sub(t.belowSince) >= reclaimAfter
	}
	for _, f := range shortfalls {
		if f.ns.overdue && !s.preemptionPending(f.host, now) {
			victims = append(victims, s.pickOverShareVictim(f, now)...)
		}
	}
	// A namespace on another node may also be short of connections. The host's coordinator then shrinks this node's
	// lease, so stop a job if the lease has been exceeded for too long.
	for _, h := range s.inUse {
		l := h.lease
		isOverdue := !l.exceededSince.IsZero() && now.Sub(l.exceededSince) >= reclaimAfter && l.expires.After(now)
		if isOverdue && h.running > l.connections*s.streamsPerConnection(h) && !s.preemptionPending(h.name, now) {
			victims = append(victims, s.pickVictim(now, func(g *runningJob) bool {
				return g.host == h && g.interruptible() && slices.Contains(l.overShare, g.ns.name)
			})...)
		}
	}
	return victims
}

// preemptionPending reports whether a preempted job for host is still stopping. An empty host matches all jobs.
func (s *scheduler) preemptionPending(host string, now time.Time) bool {
	for _, g := range s.running {
		if g.uses(host) && now.Sub(g.preempted) < releaseTimeout {
			return true
		}
	}
	return false
}

// pickOverShareVictim returns a job to preempt, preferring the namespace that exceeds its fair share the most.
func (s *scheduler) pickOverShareVictim(f shortfall, now time.Time) []*runningJob {
	slices.SortStableFunc(f.claims, func(a, b claim) int { return cmp.Compare(b.excess(), a.excess()) })
	for _, c := range f.claims {
		found := s.pickVictim(now, func(g *runningJob) bool {
			if overShare := g.ns.name == c.name && c.excess() > 0; !overShare {
				return false
			}
			// Let a namespace's only job run for a while before stopping it, so that namespaces take turns when there
			// are more namespaces than slots.
			turnIsOver := c.inUse > 1 || now.Sub(g.since) >= reclaimAfter
			return turnIsOver && g.interruptible() && g.uses(f.host)
		})
		if found != nil {
			return found
		}
	}
	return nil
}

func (s *scheduler) slotShortfalls(now time.Time) (out []shortfall) {
	if len(s.byNamespace) < 2 || s.hasSlot() {
		return nil
	}
	var claims []claim
	for _, t := range s.byNamespace {
		if demand := t.running + min(s.waiting.of[t].Len(), t.remainingQuota()); demand > 0 {
			claims = append(claims, claim{name: t.name, weight: t.weight, demand: demand, inUse: t.running})
		}
	}
	divide(len(s.running), claims)
	for _, c := range claims {
		t := s.byNamespace[c.name]
		if c.belowShare() {
			next := s.waiting.of[t].next(false)
			if next.pausedUntil().After(now) {
				continue
			}
			out = append(out, shortfall{t, s.saturatedHost(next, now), slices.Clone(claims)})
		}
	}
	return out
}

func (s *scheduler) hostShortfalls(now time.Time) (out []shortfall) {
	if len(s.byNamespace) < 2 {
		return nil
	}
	for _, h := range s.inUse {
		blocked := func(t *namespaceState) int {
			q := h.blocked
			if q == nil || q.of[t].Len() == 0 || q.of[t].next(false).pausedUntil().After(now) {
				return 0
			}
			return min(q.of[t].Len(), t.remainingQuota())
		}
		claims := s.hostClaims(h, blocked)
		divide(s.limit(h, now), claims)
		// Count jobs instead of connections: a job with several connections can close some without being preempted.
		jobs := slices.Clone(claims)
		for i := range jobs {
			jobs[i].inUse = s.byNamespace[jobs[i].name].hosts[h.name].jobs
		}
		for _, c := range claims {
			if t := s.byNamespace[c.name]; c.belowShare() && (blocked(t) > 0 || s.connectionsOwed(t, h, now) > 0) {
				out = append(out, shortfall{t, h.name, jobs})
			}
		}
	}
	return out
}
