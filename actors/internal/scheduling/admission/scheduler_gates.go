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
func (s *scheduler) needs(host string) bool {
	return s.perHost[host] > 0 || s.queued[host] > 0 || (s.clustered && isActive(s.gate(host)))
}

// examineGates makes the demands urgent whose gates lack a lease, or have a new warning since the last
// call. It reports whether any gate is in use.
func (s *scheduler) examineGates(now time.Time) bool {
	gates := s.gates.Usage()
	for _, gate := range gates {
		host := string(gate.Host)
		if isActive(gate) {
			s.mustAsk(host, now)
		}
		if slices.ContainsFunc(gate.Logins, func(l hostgate.LoginUsage) bool { return l.Alarmed.After(s.examined) }) {
			s.toAsk = append(s.toAsk, host)
		}
	}
	s.examined = now
	return len(gates) > 0
}

// updateGate passes this node's part of a host's limits to the gate.
func (s *scheduler) updateGate(host string, now time.Time) {
	_, leased := s.leases[host]
	_, asked := s.asked[host]
	if !s.clustered || (!leased && !asked) {
		delete(s.enforced, host)
		s.gates.ClearShare(hostlimit.Key(host))
		return
	}
	s.enforced[host] = s.allowance(host, now)
	s.gates.SetShare(hostlimit.Key(host), s.gateShare(s.enforced[host], s.stated(host)))
}

// clearGates takes back the shares of all gates, before the leases are forgotten.
func (s *scheduler) clearGates() {
	for host := range s.enforced {
		s.gates.ClearShare(hostlimit.Key(host))
	}
}

// addGate completes a demand with what the host's gate holds and needs.
func (s *scheduler) addGate(d *demand, now time.Time) {
	gate := s.gate(d.host)
	if d.stated.Connections > 0 && gate.Host != "" {
		// The jobs cannot open more than the gate allows. A job that waits there must not keep a connection
		// from the other nodes, which may hold the one that it needs for its other end.
		// The same goes for stalled requests.
		d.connections = s.enforced[d.host].connections
		if !gate.Stalled {
			d.connections = max(d.connections, gate.InUse, gate.Open)
		}
	}
	d.rate = s.enforced[d.host].rate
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
