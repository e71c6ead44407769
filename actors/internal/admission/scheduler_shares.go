package admission

import "time"

// Running jobs share the connections to a host. A job that must reduce its connections closes some
// first: only then can other jobs use them.

// grant is a running job.
type grant struct {
	Request
	shard int
	// since is when the job got its slot.
	since time.Time
	// responded: its host has responded, and progress is its last report. silent: its slot is lent.
	responded, silent bool
	progress          Progress
	// announced is the last message about how many connections the job may open; open is how many
	// it may still have.
	announced *ConnectionsChanged
	open      int
	// idle: the job has a slot, but needs no connection to its host at the moment.
	idle bool
}

// setIdle sets whether a running job needs connections. If it needs one again, it gets one at
// once, whatever others have.
func (s *scheduler) setIdle(id string, idle bool) {
	g := s.running[id]
	if g == nil || g.idle == idle {
		return
	}
	if idle {
		s.leaveHost(g)
		g.idle = true
		return
	}
	g.idle, g.announced = false, &ConnectionsChanged{}
	s.perHost[g.Host]++
	s.setOpen(g, 1)
	s.toAsk = append(s.toAsk, g.Host)
}

// leaveHost frees the connections of a job.
func (s *scheduler) leaveHost(g *grant) {
	if g.idle {
		return
	}
	s.setOpen(g, 0)
	if s.perHost[g.Host]--; s.perHost[g.Host] == 0 {
		delete(s.perHost, g.Host)
	}
	s.unblock(g.Host, time.Now())
	s.unneeded = append(s.unneeded, g.Host)
}

// share returns how many connections each job may open to a host: its limit, divided among running
// jobs and those that only wait for a connection. If jobs wait for a slot that another host may
// free, one connection stays unused: otherwise that slot would always go to other hosts.
func (s *scheduler) share(host string, now time.Time) int {
	jobs, limit := s.perHost[host], s.limit(host, now)
	if !s.hasSlot() && s.queued[host] > 0 && jobs < len(s.running) {
		limit--
	}
	if h := s.blocked[host]; h != nil {
		jobs += min(h.Len(), max(0, s.slots-len(s.running)+s.silent))
	}
	return max(1, limit/max(1, jobs))
}

// connectionsChanged returns the message about how many connections a running job may open, nil if
// that has not changed.
func (s *scheduler) connectionsChanged(id string, now time.Time) *ConnectionsChanged {
	g := s.running[id]
	if g.idle {
		return nil
	}
	free := max(0, s.limit(g.Host, now)-s.connections[g.Host])
	n := min(s.share(g.Host, now), g.open+free)
	if n == g.announced.Connections {
		return nil
	}
	g.announced = &ConnectionsChanged{ID: id, Connections: n}
	s.setOpen(g, max(g.open, n))
	return g.announced
}

// closed frees the connections that a job has closed, and reports whether there were any.
func (s *scheduler) closed(change *ConnectionsChanged, now time.Time) bool {
	g := s.running[change.ID]
	if g == nil || g.idle || g.announced != change || g.open == change.Connections {
		return false
	}
	s.setOpen(g, change.Connections)
	s.unblock(g.Host, now)
	return true
}

func (s *scheduler) setOpen(g *grant, n int) {
	s.connections[g.Host] += n - g.open
	g.open = n
	if s.connections[g.Host] == 0 {
		delete(s.connections, g.Host)
	}
}
