package admission

import (
	"cmp"
	"maps"
	"time"

	"godwit/transfer/hostlimit"
	"godwit/transfer/namespace"
)

// Demands for connections to hosts, and the leases that coordinators grant.

// askTimeout is how long to wait for a coordinator before a host is used without a lease.
const askTimeout = time.Second

// cutOffAfter is how long a node asks in vain before it uses its reserve of a stated limit. By then the
// coordinator knows that the node is unreachable, and has taken that part from the others.
const cutOffAfter = 8 * time.Second

// allowance returns this node's part of the limits of a host.
func (s *scheduler) allowance(host string, now time.Time) allowance {
	stated := s.stated(host)
	l := s.leases[host]
	switch {
	case !s.clustered && (isStated(stated) || isStated(l.stated)):
		return s.equalPart(host, stated)
	case l.expires.After(now):
		return s.leasedPart(host, l, stated)
	}
	part := s.reserve(host, stated)
	if since, asked := s.asked[host]; asked && now.Sub(since) >= cutOffAfter {
		return part
	}
	part.rate = min(part.rate, l.rate)
	if stated.Connections > 0 {
		part.connections = min(part.connections, l.connections)
	}
	return part
}

func isStated(limits hostlimit.Limits) bool { return limits != hostlimit.Limits{} }

// leasedPart returns what a valid lease allows. A coordinator that responded before the stated limits were
// lowered has not divided them. Equal parts apply then.
func (s *scheduler) leasedPart(host string, l hostLease, stated hostlimit.Limits) allowance {
	part := s.equalPart(host, stated)
	strictest := l.stated.Lower(stated)
	switch {
	case isPerNode(host, stated):
	case l.stated.Connections == strictest.Connections:
		part.connections = l.connections
	default:
		part.connections = min(part.connections, l.connections)
	}
	if l.stated.RequestRate == strictest.RequestRate {
		part.rate = l.rate
	}
	return part
}

// mustAsk reports whether to wait for the answer of a host's coordinator.
func (s *scheduler) mustAsk(host string, now time.Time) bool {
	if l, ok := s.leases[host]; !s.clustered || host == localDisks || (ok && l.expires.After(now)) {
		return false
	}
	since, ok := s.asked[host]
	if !ok {
		s.asked[host] = now
		s.toAsk = append(s.toAsk, host)
		return true
	}
	return now.Sub(since) < askTimeout
}

// unanswered returns the number of hosts whose coordinators may still answer in time.
func (s *scheduler) unanswered(now time.Time) int {
	n := 0
	for _, since := range s.asked {
		if now.Sub(since) < askTimeout {
			n++
		}
	}
	return n
}

// refused reports whether the first demand for a host got nothing. The node that holds all
// the connections may be about to release them, for example because a job moved here.
func (s *scheduler) refused(l lease) bool {
	_, first := s.asked[l.host]
	gotNothing := l.connections == 0 || (l.stated.RequestRate > 0 && l.rate == 0)
	return first && gotNothing && s.needs(l.host)
}

// leased applies a lease from a coordinator.
func (s *scheduler) leased(l lease, now time.Time) {
	if name, ok := quotaOf(l.host); ok {
		s.leasedQuota(name, l.connections, now)
		return
	}
	delete(s.asked, l.host)
	if isPerNode(l.host, s.stated(l.host)) { // the connections of the lease do not apply
		l.connections = hostlimit.BucketConnections
		l.surplus = nil
	}
	if l.connections == 0 && l.rate == 0 && !s.needs(l.host) {
		delete(s.leases, l.host)
		s.updateGate(l.host, now)
		s.pause(l.host, l.busy)
		return // nothing to give back
	}
	next := hostLease{connections: l.connections, rate: l.rate, stated: l.stated, expires: now.Add(leaseTTL), surplus: l.surplus}
	if len(l.surplus) > 0 && s.perHost[l.host] > l.connections {
		next.exceededSince = cmp.Or(s.leases[l.host].exceededSince, now)
	}
	if l.rate < s.leases[l.host].rate {
		s.toAsk = append(s.toAsk, l.host) // other nodes wait for the confirmation
	}
	s.leases[l.host] = next
	for _, w := range l.warnings {
		s.gates.Warn(hostlimit.Key(l.host), w.login, w.learned, w.pause)
	}
	s.updateGate(l.host, now)
	s.unblock(l.host, now)
	s.pause(l.host, l.busy)
	s.unneeded = append(s.unneeded, l.host)
}

// demands returns the demands for hosts to which this node has or needs connections. It includes
// busy hosts, so that their coordinators inform the other nodes.
func (s *scheduler) demands(now time.Time) []demand {
	out := s.quotaRenewals(now)
	for host := range s.perHost {
		out = append(out, s.demand(host, now))
	}
	for host := range s.asked {
		s.addWaiting(&out, host, now)
	}
	for host := range s.leases {
		s.addWaiting(&out, host, now)
	}
	for host := range s.busy {
		s.expirePauses(host, now)
		if s.busy[host] != nil && s.perHost[host] == 0 && s.queued[host] == 0 {
			out = append(out, s.demand(host, now))
		}
	}
	return out
}

// addWaiting adds the demand for a host without running jobs. If nothing else needs it either, its
// lease is returned.
func (s *scheduler) addWaiting(out *[]demand, host string, now time.Time) {
	switch {
	case s.perHost[host] > 0:
	case s.needs(host):
		*out = append(*out, s.demand(host, now))
	default:
		s.returnLease(out, host, now)
	}
}

// returnLease gives back a lease that no job needs, by adding a demand for zero connections. Other
// nodes may be waiting for those connections.
func (s *scheduler) returnLease(out *[]demand, host string, now time.Time) {
	_, leased := s.leases[host]
	_, asked := s.asked[host]
	if (!leased && !asked) || s.needs(host) {
		return
	}
	delete(s.asked, host)
	delete(s.leases, host)
	*out = append(*out, s.demand(host, now))
}

// demand returns what this node holds and needs of a host. It first updates the gate, so that no request passes
// that the demand does not cover.
func (s *scheduler) demand(host string, now time.Time) demand {
	s.updateGate(host, now)
	d := demand{host: host, connections: s.connections[host], jobs: s.perHost[host] + s.queued[host], stated: s.stated(host)}
	if l := s.leases[host]; l.expires.After(now) {
		d.connections = max(d.connections, l.connections)
	}
	d.busy = maps.Clone(s.busy[host])
	d.busy.expire(now)
	d.claims = s.hostClaims(host, func(t *tenant) int { return t.hosts[host].queued })
	if s.clustered {
		s.addGate(&d, now)
	}
	if len(d.claims) == 1 && d.claims[0].name == namespace.Default && d.claims[0].weight == 1 {
		d.claims = nil
	}
	return d
}

// takeUrgent returns the demands for which jobs on this or other nodes are waiting.
func (s *scheduler) takeUrgent(now time.Time) []demand {
	out := s.quotaDemands
	for _, host := range s.toAsk {
		out = append(out, s.demand(host, now))
	}
	for _, host := range s.unneeded {
		s.returnLease(&out, host, now)
	}
	s.toAsk = nil
	s.unneeded = nil
	s.quotaDemands = nil
	return out
}
