package admission

import (
	"cmp"
	"time"
)

// Running jobs share the connections to a host. When a job must reduce its connections, other jobs
// can use them only after the job has closed them.

// grant is a running job.
type grant struct {
	Request
	tenant *tenant
	host   *hostState
	shard  int
	// since is when the job got its slot.
	since time.Time
	class class
	// responded is when the job's host responded, or zero. progress is the job's last report since then.
	responded time.Time
	progress  Progress
	// announced is the last message that told the job how many connections it may open. open is how
	// many connections the job may still have open.
	announced *ConnectionsChanged
	open      int
	// wanted is how many connections the job could use.
	wanted int
	// preempted is when the job was last asked to release its slot.
	preempted time.Time
	// idle means that the job has a slot, but needs no connection to its host at the moment.
	idle bool
	// narrow means that the job gets one connection, because it is expected to be small. large means that it has
	// turned out not to be.
	narrow, large bool
}

// maxConnections returns how many connections a job can use, 0 for any number.
func (g *grant) maxConnections() int {
	if g.narrow {
		return 1
	}
	return g.MaxConnections
}

// ceiling stands for the jobs of a namespace that can use only so many connections to a host.
type ceiling struct {
	tenant      *tenant
	connections int
}

// widen lets a job share the connections to its host.
func (s *scheduler) widen(g *grant) {
	if g.narrow {
		s.countHost(g, -1)
		g.narrow = false
		s.countHost(g, 1)
		s.sharing[g.ID] = g
	}
}

// setIdle sets whether a running job needs connections. A job that needs a connection again gets
// one immediately, regardless of how many other jobs have.
func (s *scheduler) setIdle(id string, idle bool) {
	g := s.running[id]
	if g == nil || g.idle == idle {
		return
	}
	if idle {
		s.widen(g)
		s.leaveHost(g)
		g.idle = true
		return
	}
	g.idle = false
	g.announced = &ConnectionsChanged{}
	s.countHost(g, 1)
	s.setOpen(g, 1)
	s.toAsk = append(s.toAsk, g.Host)
}

// setMaxConnections sets how many connections a running job can use.
func (s *scheduler) setMaxConnections(id string, n int) {
	if g := s.running[id]; g != nil && !g.idle {
		s.countHost(g, -1)
		g.MaxConnections = n
		s.countHost(g, 1)
	}
}

// countHost counts a running job that begins (1) or ceases (-1) to need its host.
func (s *scheduler) countHost(g *grant, n int) {
	h := g.host
	h.running += n
	s.update(h)
	if most := g.maxConnections(); most > 0 {
		if h.ceilings == nil {
			h.ceilings = map[ceiling]int{}
		}
		addCount(h.ceilings, ceiling{g.tenant, most}, n)
	}
	g.tenant.countHost(g.Host, hostUse{jobs: n, wanted: n * g.wanted})
}

// setWanted sets how many connections a running job could use.
func (g *grant) setWanted(n int) {
	n = min(n, cmp.Or(g.MaxConnections, n))
	if !g.idle {
		g.tenant.countHost(g.Host, hostUse{wanted: n - g.wanted})
	}
	g.wanted = n
}

// leaveHost frees the connections of a job.
func (s *scheduler) leaveHost(g *grant) {
	if g.idle {
		return
	}
	s.setOpen(g, 0)
	s.countHost(g, -1)
	s.unblock(g.host, time.Now())
	s.unneeded = append(s.unneeded, g.Host)
}

// usable returns how many connections to a host its running jobs may divide among themselves. One
// connection is kept free if the host has jobs that wait for a slot and a job of a different host
// may free one. Without a free connection, that slot would always go to other hosts.
func (s *scheduler) usable(h *hostState, now time.Time) int {
	limit := s.limit(h, now)
	if !s.hasSlot() && h.queued > 0 && h.running < len(s.running) {
		limit--
	}
	return limit
}

// share returns how many connections each job of a namespace may open to a host. The namespace's
// part of the connections is divided among its running jobs and its jobs that wait only for a
// connection.
func (s *scheduler) share(t *tenant, h *hostState, now time.Time) int {
	jobs := t.hosts[h.name].jobs
	part := s.usable(h, now)
	if h.blocked != nil {
		jobs += min(h.blocked.of[t].Len(), s.vacancies(h), t.room())
	}
	if s.contested(t, h) {
		part = s.partOf(t, h, part)
	}
	return s.level(t, h, part, jobs)
}

// vacancies returns how many more jobs of a host the node has room for.
func (s *scheduler) vacancies(h *hostState) int {
	if h.large > h.quick {
		return s.freeSlots()
	}
	return s.freeSlots() + max(0, s.lightLimit-s.inClass[light])
}

// level divides connections equally among a number of jobs, and gives what some cannot use to the others.
func (s *scheduler) level(t *tenant, h *hostState, connections, jobs int) int {
	level := max(1, connections/max(1, jobs))
	for {
		rest := connections
		others := jobs
		for c, n := range h.ceilings {
			if c.tenant == t && c.connections <= level {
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

// contested reports whether a host has jobs of namespaces other than t.
func (s *scheduler) contested(t *tenant, h *hostState) bool {
	use := t.hosts[h.name]
	return use.jobs+use.queued < h.running+h.queued
}

// partOf returns a namespace's part of the connections to a host. Unclaimed connections are also
// divided by weight, because jobs must try more connections to learn whether they help.
func (s *scheduler) partOf(t *tenant, h *hostState, connections int) int {
	claims := s.hostClaims(h, func(t *tenant) int { return min(t.hosts[h.name].queued, s.freeSlots()) })
	spare := divide(connections, claims)
	weights := 0
	for _, c := range claims {
		weights += c.weight
	}
	for _, c := range claims {
		if c.name == t.name {
			return whole(c.share + spare*float64(c.weight)/float64(weights))
		}
	}
	return 0
}

// hostClaims returns each namespace's claim to the connections to a host. The function waiting
// returns how many of a namespace's waiting jobs to include in its demand.
func (s *scheduler) hostClaims(h *hostState, waiting func(*tenant) int) (claims []claim) {
	for _, t := range s.tenants {
		if use, ok := t.hosts[h.name]; ok {
			if demand := use.wanted + min(waiting(t), t.room()); demand > 0 {
				claims = append(claims, claim{name: t.name, weight: t.weight, demand: demand, inUse: use.open})
			}
		}
	}
	return claims
}

// owed returns how many more connections to a host the running jobs of a namespace want and are
// entitled to.
func (s *scheduler) owed(t *tenant, h *hostState, now time.Time) int {
	use := t.hosts[h.name]
	if use.wanted <= use.open {
		return 0
	}
	return max(0, min(use.wanted, use.jobs*s.share(t, h, now))-use.open)
}

// hasConnection reports whether a connection to a host is free, and not owed to a namespace other
// than t.
func (s *scheduler) hasConnection(t *tenant, h *hostState, now time.Time) bool {
	free := s.limit(h, now) - h.connections
	for _, other := range s.tenants {
		if other != t && free > 0 {
			free -= s.owed(other, h, now)
		}
	}
	return free > 0
}

// connectionsChanged returns the message about how many connections a running job may open, nil if
// that has not changed.
func (s *scheduler) connectionsChanged(id string, now time.Time) *ConnectionsChanged {
	g := s.running[id]
	if g.idle {
		return nil
	}
	free := max(0, s.limit(g.host, now)-g.host.connections)
	n := min(s.share(g.tenant, g.host, now), g.open+free)
	n = min(n, cmp.Or(g.maxConnections(), n))
	if n == g.announced.Connections {
		return nil
	}
	g.announced = &ConnectionsChanged{ID: id, Connections: n}
	s.setOpen(g, max(g.open, n))
	return g.announced
}

// sharesLike reports whether two jobs are equal in all that [scheduler.connectionsChanged] looks at.
func (g *grant) sharesLike(o *grant) bool {
	return g.tenant == o.tenant && g.host == o.host && g.idle == o.idle && g.maxConnections() == o.maxConnections() &&
		g.open == o.open && g.announced.Connections == o.announced.Connections
}

// closed frees the connections that a job has closed, and reports whether there were any.
func (s *scheduler) closed(change *ConnectionsChanged, now time.Time) bool {
	g := s.running[change.ID]
	if g == nil || g.idle || g.announced != change || g.open == change.Connections {
		return false
	}
	s.setOpen(g, change.Connections)
	s.unblock(g.host, now)
	return true
}

func (s *scheduler) setOpen(g *grant, n int) {
	g.host.connections += n - g.open
	g.tenant.countHost(g.Host, hostUse{open: n - g.open})
	g.open = n
}
