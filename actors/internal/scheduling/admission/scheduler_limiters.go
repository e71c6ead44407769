package admission

import (
	"slices"
	"time"

	"godwit/internal/hostgate"
	"godwit/transfer/hostlimit"
)

// A lease limits both the jobs that start and the requests that pass through the node's host limiter. The limiter
// also covers requests that are not attributed to a job for that host, such as listings and the other side of a copy.

// limiterUsage returns the state of a host's limiter, or the zero value if the host had no recent requests.
func (s *scheduler) limiterUsage(host string) hostgate.Usage {
	return s.limiters.UsageOf(hostlimit.Key(host))
}

func isActive(gate hostgate.Usage) bool { return gate.InUse+gate.Waiting > 0 }

// stated returns the limits configured for a host, or a job's own limits if the key identifies a job.
func (s *scheduler) stated(host string) hostlimit.Limits {
	if hostlimit.Key(host).IsWork() {
		return s.limiterUsage(host).Own
	}
	return s.rules.For(hostlimit.Key(host))
}

// needs reports whether this node needs a lease for the host.
func (s *scheduler) needs(h *hostState) bool {
	return h.running > 0 || h.queued > 0 || (s.clustered && isActive(s.limiterUsage(h.name)))
}

// checkLimiters schedules an immediate lease request for each host limiter that has no lease or has a new warning. It
// reports whether any limiter is in use.
func (s *scheduler) checkLimiters(now time.Time) bool {
	limiters := s.limiters.Usage()
	for _, gate := range limiters {
		host := string(gate.Host)
		if isActive(gate) {
			s.mustAsk(s.host(host), now)
		}
		if slices.ContainsFunc(gate.Logins, func(l hostgate.LoginUsage) bool { return l.Alarmed.After(s.examined) }) {
			s.toAsk = append(s.toAsk, host)
		}
	}
	s.examined = now
	return len(limiters) > 0
}

// updateLimiter applies this node's share of a host's limits to the host limiter and returns that share. It returns
// zero if the limiter uses its default.
func (s *scheduler) updateLimiter(h *hostState, now time.Time) allowance {
	if !s.clustered || !h.leasedOrAsked() {
		s.limiters.ClearShare(hostlimit.Key(h.name))
		return allowance{}
	}
	enforced := s.allowance(h, now)
	s.limiters.SetShare(hostlimit.Key(h.name), s.limiterShare(enforced, s.stated(h.name)))
	return enforced
}

// resetLimiters resets all host limiters to their defaults. Call it before discarding the leases.
func (s *scheduler) resetLimiters() {
	for _, h := range s.hosts {
		if h.leasedOrAsked() {
			s.limiters.ClearShare(hostlimit.Key(h.name))
		}
	}
}

// addLimiterUsage adds the host limiter's usage and backlog to d. enforced is the result of updateLimiter.
func (s *scheduler) addLimiterUsage(d *demand, enforced allowance, now time.Time) {
	gate := s.limiterUsage(d.host)
	if d.stated.Connections > 0 && gate.Host != "" {
		// Jobs cannot open more connections than the limiter allows. A job queued in the limiter must not withhold a
		// connection from other nodes, which may hold the connection it needs for the other side of its copy. The
		// same applies to stalled requests.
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
