package admission

import (
	"slices"
	"time"

	"godwit/internal/hostgate"
	"godwit/transfer/hostlimit"
)

// A lease limits both the jobs that start and the requests that pass the node's gate. The gate also sees the
// requests that belong to no job of their host: listings, and the other end of a copy.

// gate returns the state of a host's gate, which is zero if the host has had no request lately.
func (s *scheduler) gate(host string) hostgate.Usage { return s.gates.UsageOf(hostlimit.Key(host)) }

func isActive(gate hostgate.Usage) bool { return gate.InUse+gate.Waiting > 0 }

// stated returns the limits that the settings have for a host, or that some work has at a host.
func (s *scheduler) stated(host string) hostlimit.Limits {
	if hostlimit.Key(host).IsWork() {
		return s.gate(host).Own
	}
	return s.rules.For(hostlimit.Key(host))
}

// needs reports whether this node needs a lease of a host.
func (s *scheduler) needs(h *hostState) bool {
	return h.running > 0 || h.queued > 0 || (s.clustered && isActive(s.gate(h.name)))
}

// examineGates makes the demands urgent whose gates lack a lease, or have a new warning since the last
// call. It reports whether any gate is in use.
func (s *scheduler) examineGates(now time.Time) bool {
	gates := s.gates.Usage()
	for _, gate := range gates {
		host := string(gate.Host)
		if isActive(gate) {
			s.mustAsk(s.host(host), now)
		}
		if slices.ContainsFunc(gate.Logins, func(l hostgate.LoginUsage) bool { return l.Alarmed.After(s.examined) }) {
			s.toAsk = append(s.toAsk, host)
		}
	}
	s.examined = now
	return len(gates) > 0
}

// updateGate passes this node's part of a host's limits to the gate, and returns that part. The result is zero
// if the gate keeps to its default.
func (s *scheduler) updateGate(h *hostState, now time.Time) allowance {
	if !s.clustered || !h.leasedOrAsked() {
		s.gates.ClearShare(hostlimit.Key(h.name))
		return allowance{}
	}
	enforced := s.allowance(h, now)
	s.gates.SetShare(hostlimit.Key(h.name), s.gateShare(enforced, s.stated(h.name)))
	return enforced
}

// clearGates takes back the shares of all gates, before the leases are forgotten.
func (s *scheduler) clearGates() {
	for _, h := range s.hosts {
		if h.leasedOrAsked() {
			s.gates.ClearShare(hostlimit.Key(h.name))
		}
	}
}

// addGate completes a demand with what the host's gate holds and needs. enforced is the result of updateGate.
func (s *scheduler) addGate(d *demand, enforced allowance, now time.Time) {
	gate := s.gate(d.host)
	if d.stated.Connections > 0 && gate.Host != "" {
		// The jobs cannot open more than the gate allows. A job that waits there must not keep a connection
		// from the other nodes, which may hold the one that it needs for its other end.
		// The same goes for stalled requests.
		d.connections = enforced.connections
		if !gate.Stalled {
			d.connections = max(d.connections, gate.InUse, gate.Open)
		}
	}
	d.rate = enforced.rate
	d.wantedRate = 2*gate.RequestRate + float64(gate.Waiting) // a node that uses all of its rate gets more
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
