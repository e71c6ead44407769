package admission

import (
	"cmp"
	"maps"
	"time"

	"godwit/transfer/hostlimit"
	"godwit/transfer/namespace"
)

// This file builds the node's requests for connection leases and applies the leases that coordinators grant.

// leaseRequestTimeout is how long to wait for a coordinator before using a host without a lease.
const leaseRequestTimeout = time.Second

// fallbackAfter is how long a node waits for an unreachable coordinator before using a default share of a host's limits. The delay
// gives the coordinator time to set that share aside.
const fallbackAfter = 8 * time.Second

// allowance returns this node's share of a host's limits.
func (s *scheduler) allowance(h *hostState, now time.Time) allowance {
	stated := s.configuredLimits(h.name)
	l := h.lease
	configured := isConfigured(stated) || isConfigured(l.configured)
	switch {
	case !s.clustered && configured:
		return s.equalShare(h.name, stated)
	case l.expires.After(now):
		return s.leasedShare(h.name, l, stated)
	}
	part := s.fallbackShare(h.name, stated)
	if !h.leaseRequestedAt.IsZero() && now.Sub(h.leaseRequestedAt) >= fallbackAfter {
		return part
	}
	part.rate = min(part.rate, l.rate)
	if stated.Connections > 0 {
		part.connections = min(part.connections, l.connections)
	}
	return part
}

func isConfigured(limits hostlimit.Limits) bool { return limits != hostlimit.Limits{} }

// leasedShare returns the connections and request rate that a lease allows.
func (s *scheduler) leasedShare(host string, l hostLease, stated hostlimit.Limits) allowance {
	part := s.equalShare(host, stated)
	strictest := l.configured.Lower(stated)
	// If the user lowered a limit after the lease was granted, the lease may be too generous, so use at most an equal share.
	switch {
	case isPerNode(host, stated):
	case l.configured.Connections == strictest.Connections:
		part.connections = l.connections
	default:
		part.connections = min(part.connections, l.connections)
	}
	if l.configured.RequestRate == strictest.RequestRate {
		part.rate = l.rate
	}
	return part
}

// mustWaitForLease requests a lease for the host if necessary and reports whether jobs must wait for the response.
func (s *scheduler) mustWaitForLease(h *hostState, now time.Time) bool {
	if !s.clustered || h.name == localDisks || h.lease.expires.After(now) {
		return false
	}
	if h.leaseRequestedAt.IsZero() {
		h.leaseRequestedAt = now
		s.reindex(h)
		s.hostsToLease = append(s.hostsToLease, h.name)
	}
	return h.leasePending(now)
}

// leasePending reports whether a lease request for the host is pending and has not timed out.
func (h *hostState) leasePending(now time.Time) bool {
	return !h.leaseRequestedAt.IsZero() && now.Sub(h.leaseRequestedAt) < leaseRequestTimeout
}

// pendingLeases returns the number of hosts with a pending lease request that has not timed out.
func (s *scheduler) pendingLeases(now time.Time) int {
	n := 0
	for _, h := range s.blockedHosts {
		n += oneIf(h.leasePending(now))
	}
	return n
}

// isDenied reports whether the first lease request for a host was answered with an empty lease. Such a request is worth
// retrying soon, since another node may be about to release its connections.
func (s *scheduler) isDenied(l lease) bool {
	h := s.host(l.host)
	lacksRate := l.configured.RequestRate > 0 && l.rate == 0
	gotNothing := l.connections == 0 || lacksRate
	return !h.leaseRequestedAt.IsZero() && gotNothing && s.needsLease(h)
}

// applyLease applies a lease received from a coordinator.
func (s *scheduler) applyLease(l lease, now time.Time) {
	if name, ok := quotaOf(l.host); ok {
		s.setQuotaLease(name, l.connections, now)
		return
	}
	h := s.host(l.host)
	s.addPauses(h, l.pauses)
	if isPerNode(l.host, s.configuredLimits(l.host)) { // the lease's connection count does not apply
		l.connections = hostlimit.BucketConnections
		l.overShare = nil
	}
	empty := l.connections == 0 && l.rate == 0
	if empty && !s.needsLease(h) {
		s.setLease(h, hostLease{})
		s.updateLimiter(h, now)
		return // nothing to release
	}
	next := hostLease{connections: l.connections, rate: l.rate, configured: l.configured, expires: now.Add(leaseTTL), overShare: l.overShare}
	if len(l.overShare) > 0 && h.running > l.connections*s.streamsPerConnection(h) {
		next.exceededSince = cmp.Or(h.lease.exceededSince, now)
	}
	if l.rate < h.lease.rate {
		s.hostsToLease = append(s.hostsToLease, l.host) // confirm the lower rate right away, since other nodes are waiting for it
	}
	s.setLease(h, next)
	for _, w := range l.warnings {
		s.limiters.Warn(hostlimit.Key(l.host), w.login, w.learned, w.pause)
	}
	s.updateLimiter(h, now)
	s.unblock(h, now)
	s.maybeIdleHosts = append(s.maybeIdleHosts, l.host)
}

// setLease replaces a host's lease and clears its pending request.
func (s *scheduler) setLease(h *hostState, l hostLease) {
	h.lease = l
	h.leaseRequestedAt = time.Time{}
	s.reindex(h)
}

// demands returns a lease request for each host that this node is using or waiting for.
func (s *scheduler) demands(now time.Time) []demand {
	out := s.quotaRenewals(now)
	for _, h := range s.hosts {
		s.expirePauses(h, now)
		dropped := s.dropUnneededLease(h)
		// Also include hosts that sent Retry-After, so that the coordinator can tell the other nodes.
		isBusy := len(h.pauses) > 0 && h.queued == 0
		if dropped || h.hasOrAwaitsLease() || h.running > 0 || isBusy {
			out = append(out, s.demand(h, now))
		}
	}
	return out
}

// dropUnneededLease drops a lease that no job needs. If it returns true, the caller must notify the coordinator, since other nodes
// may be waiting for the connections.
func (s *scheduler) dropUnneededLease(h *hostState) bool {
	if !h.hasOrAwaitsLease() || s.needsLease(h) {
		return false
	}
	s.setLease(h, hostLease{})
	return true
}

// demand builds the lease request for a host.
func (s *scheduler) demand(h *hostState, now time.Time) demand {
	// Apply the current lease to the host's rate limiter before reporting this node's usage. Otherwise the limiter
	// could admit more requests than the coordinator is told about.
	enforced := s.updateLimiter(h, now)
	streams := s.streamsPerConnection(h)
	inUse := (h.connections + streams - 1) / streams
	d := demand{host: h.name, connections: inUse, jobs: h.running + h.queued, configured: s.configuredLimits(h.name)}
	if h.lease.expires.After(now) {
		d.connections = max(d.connections, h.lease.connections)
	}
	d.pauses = maps.Clone(h.pauses)
	d.pauses.expire(now)
	d.claims = s.hostClaims(h, func(t *namespaceState) int { return t.hosts[h.name].queued })
	if s.clustered {
		s.addLimiterUsage(&d, enforced, now)
	}
	if len(d.claims) == 1 && d.claims[0].name == namespace.Default && d.claims[0].weight == 1 {
		d.claims = nil
	}
	return d
}

// takeUrgent returns and clears the lease requests that must be sent immediately because jobs are waiting for them.
func (s *scheduler) takeUrgent(now time.Time) []demand {
	out := s.quotaDemands
	for _, host := range s.hostsToLease {
		out = append(out, s.demand(s.host(host), now))
	}
	for _, host := range s.maybeIdleHosts {
		if h := s.hosts[host]; h != nil && s.dropUnneededLease(h) {
			out = append(out, s.demand(h, now))
		}
	}
	s.hostsToLease = nil
	s.maybeIdleHosts = nil
	s.quotaDemands = nil
	return out
}
