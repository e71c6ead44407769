package admission

import (
	"cmp"
	"time"
)

// runningJob is a job that has been started. Running jobs share the connections to a host. When a job's share shrinks,
// its connections become available to other jobs only after it has closed them.

type runningJob struct {
	Request
	ns    *namespaceState
	host  *hostState
	shard int
	// since is when the job got its slot.
	since     time.Time
	class     class
	responded time.Time           // when the host first responded, or zero
	progress  Progress            // latest progress report
	announced *ConnectionsChanged // last connection limit sent to the job
	open      int                 // open connections; exceeds the limit until the job closes the excess
	// wanted is how many connections the job could use.
	wanted int
	// preempted is when the job was last asked to release its slot.
	preempted time.Time
	// idle is true if the job holds a slot but does not currently need a connection to its host.
	idle             bool
	singleConnection bool // whether the job is limited to one connection because it is probably small
	large            bool // whether the job is known to be large
}

// maxConnections returns the number of connections the job can use, or 0 if there is no limit.
func (g *runningJob) maxConnections() int {
	if g.singleConnection {
		return 1
	}
	return g.MaxConnections
}

// ceiling is a namespace together with a per-job connection limit. Running jobs are counted by ceiling, so that a
// host's connections can be divided without visiting every job.
type ceiling struct {
	ns          *namespaceState
	connections int
}

// allowMoreConnections lets a job that has so far been limited to one connection open more.
func (s *scheduler) allowMoreConnections(g *runningJob) {
	if g.singleConnection {
		s.countHost(g, -1)
		g.singleConnection = false
		s.countHost(g, 1)
		s.multiConnJobs[g.ID] = g
	}
}

// setIdle records whether a running job currently needs no connection to its host.
func (s *scheduler) setIdle(id string, idle bool) {
	g := s.running[id]
	if g == nil || g.idle == idle {
		return
	}
	if idle {
		s.allowMoreConnections(g)
		s.leaveHost(g)
		g.idle = true
		return
	}
	g.idle = false
	g.announced = &ConnectionsChanged{}
	s.countHost(g, 1)
	// The job is already running, so give it one connection even if the host is at its limit.
	s.setOpen(g, 1)
	s.hostsToLease = append(s.hostsToLease, g.Host)
}

// setMaxConnections sets how many connections a running job can use.
func (s *scheduler) setMaxConnections(id string, n int) {
	if g := s.running[id]; g != nil && !g.idle {
		s.countHost(g, -1)
		g.MaxConnections = n
		s.countHost(g, 1)
	}
}

// countHost updates the counters when a running job starts (n = 1) or stops (n = -1) using its host.
func (s *scheduler) countHost(g *runningJob, n int) {
	h := g.host
	h.running += n
	s.reindex(h)
	if most := g.maxConnections(); most > 0 {
		if h.ceilings == nil {
			h.ceilings = map[ceiling]int{}
		}
		addCount(h.ceilings, ceiling{g.ns, most}, n)
	}
	g.ns.countHost(g.Host, hostUse{jobs: n, wanted: n * g.wanted})
}

// setWanted sets how many connections a running job could use.
func (g *runningJob) setWanted(n int) {
	n = min(n, cmp.Or(g.MaxConnections, n))
	if !g.idle {
		g.ns.countHost(g.Host, hostUse{wanted: n - g.wanted})
	}
	g.wanted = n
}

// leaveHost releases a job's connections.
func (s *scheduler) leaveHost(g *runningJob) {
	if g.idle {
		return
	}
	s.setOpen(g, 0)
	s.countHost(g, -1)
	s.unblock(g.host, time.Now())
	s.maybeIdleHosts = append(s.maybeIdleHosts, g.Host)
}

// usableConnections returns the number of connections to a host that are available to its running jobs.
func (s *scheduler) usableConnections(h *hostState, now time.Time) int {
	limit := s.limit(h, now)
	// Keep one connection free for this host's queued jobs. Otherwise every slot that opens up would go to a job for
	// another host.
	if !s.hasSlot() && h.queued > 0 && h.running < len(s.running) {
		limit--
	}
	return limit
}

// connectionsPerJob returns how many connections each of a namespace's jobs may open to a host.
func (s *scheduler) connectionsPerJob(t *namespaceState, h *hostState, now time.Time) int {
	jobs := t.hosts[h.name].jobs
	part := s.usableConnections(h, now)
	if h.blocked != nil {
		jobs += min(h.blocked.of[t].Len(), s.vacancies(h), t.remainingQuota())
	}
	if s.contested(t, h) {
		part = s.namespaceShare(t, h, part)
	}
	return s.divideEvenly(t, h, part, jobs)
}

// vacancies returns how many more jobs the node can start for a host.
func (s *scheduler) vacancies(h *hostState) int {
	if h.large > h.smallFileCredit {
		return s.freeSlots()
	}
	return s.freeSlots() + max(0, s.slotlessLimit-s.inClass[slotless])
}

// divideEvenly divides connections equally among jobs, redistributing those that jobs with a lower limit cannot use.
func (s *scheduler) divideEvenly(t *namespaceState, h *hostState, connections, jobs int) int {
	level := max(1, connections/max(1, jobs))
	for {
		rest := connections
		others := jobs
		for c, n := range h.ceilings {
			if c.ns == t && c.connections <= level {
				rest -= n * c.connections
				others -= n
			}
		}
		if others <= 0 || rest/others <= level {
			return level
		}
		level = rest / others
	}
}

// contested reports whether any namespace other than t has jobs for the host.
func (s *scheduler) contested(t *namespaceState, h *hostState) bool {
	use := t.hosts[h.name]
	return use.jobs+use.queued < h.running+h.queued
}

// namespaceShare returns a namespace's share of the connections to a host.
func (s *scheduler) namespaceShare(t *namespaceState, h *hostState, connections int) int {
	claims := s.hostClaims(h, func(t *namespaceState) int { return min(t.hosts[h.name].queued, s.freeSlots()) })
	spare := divide(connections, claims)
	weights := 0
	for _, c := range claims {
		weights += c.weight
	}
	for _, c := range claims {
		if c.name == t.name {
			// Also distribute the connections that no one asked for, since a job cannot tell whether more connections
			// would be faster without trying them.
			return floorShare(c.share + spare*float64(c.weight)/float64(weights))
		}
	}
	return 0
}

// hostClaims returns each namespace's demand for connections to a host.
func (s *scheduler) hostClaims(h *hostState, waiting func(*namespaceState) int) (claims []claim) {
	for _, t := range s.byNamespace {
		if use, ok := t.hosts[h.name]; ok {
			if demand := use.wanted + min(waiting(t), t.remainingQuota()); demand > 0 {
				claims = append(claims, claim{name: t.name, weight: t.weight, demand: demand, inUse: use.open})
			}
		}
	}
	return claims
}

// connectionsOwed returns how many more connections to a host the namespace's running jobs need to reach their fair share.
func (s *scheduler) connectionsOwed(t *namespaceState, h *hostState, now time.Time) int {
	use := t.hosts[h.name]
	if use.wanted <= use.open {
		return 0
	}
	return max(0, min(use.wanted, use.jobs*s.connectionsPerJob(t, h, now))-use.open)
}

// hasConnection reports whether a connection to the host is available to the namespace.
func (s *scheduler) hasConnection(t *namespaceState, h *hostState, now time.Time) bool {
	free := s.limit(h, now) - h.connections
	for _, other := range s.byNamespace {
		if other != t && free > 0 {
			free -= s.connectionsOwed(other, h, now)
		}
	}
	return free > 0
}

// connectionsChanged returns a message with a running job's new connection limit, or nil if the limit is unchanged.
func (s *scheduler) connectionsChanged(id string, now time.Time) *ConnectionsChanged {
	g := s.running[id]
	if g.idle {
		return nil
	}
	free := max(0, s.limit(g.host, now)-g.host.connections)
	n := min(s.connectionsPerJob(g.ns, g.host, now), g.open+free)
	n = min(n, cmp.Or(g.maxConnections(), n))
	if n == g.announced.Connections {
		return nil
	}
	g.announced = &ConnectionsChanged{ID: id, Connections: n}
	s.setOpen(g, max(g.open, n))
	return g.announced
}

// hasSameShare reports whether two jobs are alike in everything that determines their connection limit, so that if the
// limit of one is unchanged, that of the other is too.
func (g *runningJob) hasSameShare(o *runningJob) bool {
	if g.ns != o.ns || g.host != o.host {
		return false
	}
	sameUse := g.idle == o.idle && g.open == o.open
	sameLimits := g.maxConnections() == o.maxConnections() && g.announced.Connections == o.announced.Connections
	return sameUse && sameLimits
}

// onConnectionsClosed releases the connections that a job closed and reports whether there were any.
func (s *scheduler) onConnectionsClosed(change *ConnectionsChanged, now time.Time) bool {
	g := s.running[change.ID]
	if g == nil || g.idle || g.announced != change || g.open == change.Connections {
		return false
	}
	s.setOpen(g, change.Connections)
	s.unblock(g.host, now)
	return true
}

func (s *scheduler) setOpen(g *runningJob, n int) {
	g.host.connections += n - g.open
	g.ns.countHost(g.Host, hostUse{open: n - g.open})
	g.open = n
}
