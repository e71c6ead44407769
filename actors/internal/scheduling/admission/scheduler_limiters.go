package admission

import (
	"slices"
	"time"

	"godwit/internal/hostgate"
	"godwit/transfer/hostlimit"
)

// This file applies leases to the per-host rate limiters. Limiting the number of jobs is not enough, because the scheduler does
// not see requests such as directory listings or writes to the destination of a copy.

// limiterUsage returns the current state of a host's rate limiter.
func (s *scheduler) limiterUsage(host string) hostgate.Usage {
	return s.limiters.UsageOf(hostlimit.Key(host))
}

// streamsPerConnection returns how many connections of jobs count as one connection of a lease.
func (s *scheduler) streamsPerConnection(h *hostState) int {
	return s.limiters.StreamsPerConnection(hostlimit.Key(h.name))
}

func isActive(gate hostgate.Usage) bool { return gate.InUse+gate.Waiting > 0 }

// configuredLimits returns the limits that the user set for a host. The key may instead identify a single job, in which
// case that job's limits are returned.
func (s *scheduler) configuredLimits(host string) hostlimit.Limits {
	if hostlimit.Key(host).IsWork() {
		return s.limiterUsage(host).Own
	}
	return s.rules.For(hostlimit.Key(host))
}

func (s *scheduler) needsLease(h *hostState) bool {
	if h.running > 0 || h.queued > 0 {
		return true
	}
	return s.clustered && isActive(s.limiterUsage(h.name))
}

// checkLimiters requests leases for the rate limiters that need one, and reports whether any limiter is in use.
func (s *scheduler) checkLimiters(now time.Time) bool {
	limiters := s.limiters.Usage()
	for _, gate := range limiters {
		host := string(gate.Host)
		if isActive(gate) {
			s.mustWaitForLease(s.host(host), now)
		}
		if slices.ContainsFunc(gate.Logins, func(l hostgate.LoginUsage) bool { return l.Alarmed.After(s.limitersCheckedAt) }) {
			s.hostsToLease = append(s.hostsToLease, host)
		}
	}
	s.limitersCheckedAt = now
	return len(limiters) > 0
}

// updateLimiter applies this node's share of a host's limits to its rate limiter, and returns that share.
func (s *scheduler) updateLimiter(h *hostState, now time.Time) allowance {
	if !s.clustered || !h.hasOrAwaitsLease() {
		s.limiters.ClearShare(hostlimit.Key(h.name))
		return allowance{}
	}
	enforced := s.allowance(h, now)
	s.limiters.SetShare(hostlimit.Key(h.name), s.limiterShare(enforced, s.configuredLimits(h.name)))
	return enforced
}

// resetLimiters resets all host limiters to their defaults. Call it before discarding the leases.
func (s *scheduler) resetLimiters() {
	for _, h := range s.hosts {
		if h.hasOrAwaitsLease() {
			s.limiters.ClearShare(hostlimit.Key(h.name))
		}
	}
}

// addLimiterUsage updates the lease request d with the current usage of the host's rate limiter.
func (s *scheduler) addLimiterUsage(d *demand, enforced allowance, now time.Time) {
	gate := s.limiterUsage(d.host)
	if d.configured.Connections > 0 && gate.Host != "" {
		// A copy between two hosts holds a connection to one host while it waits for a connection to the other. Two
		// nodes would deadlock if each kept the connection that the other needs, so do not count queued or stalled
		// requests as connections in use.
		d.connections = enforced.connections
		if !gate.Stalled {
			d.connections = max(d.connections, gate.InUse, gate.Open)
		}
	}
	d.rate = enforced.rate
	d.wantedRate = 2*gate.RequestRate + float64(gate.Waiting) // ask for more if the current rate is fully used
	d.warnings = warningsOf(gate, now.Add(-renewInterval), now)
	for _, login := range gate.Logins {
		requests := login.InUse + login.Waiting
		if requests > 0 && indexOf(d.claims, login.Namespace) < 0 {
			weight := weightOf(s.namespaces, login.Namespace)
			d.claims = append(d.claims, claim{name: login.Namespace, weight: weight, demand: requests, inUse: login.InUse})
		}
	}
	if isActive(gate) {
		d.jobs = max(d.jobs, 1)
	}
}
