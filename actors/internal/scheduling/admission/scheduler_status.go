package admission

import (
	"cmp"
	"slices"
	"time"

	"godwit/internal/hostgate"
	"godwit/transfer/hostlimit"
)

// describeHosts describes the hosts that this node uses, in order.
func (s *scheduler) describeHosts(node string, now time.Time) (all []hostlimit.Status) {
	var names []string
	for _, h := range s.hosts {
		if h.running > 0 || h.queued > 0 {
			names = append(names, h.name)
		}
	}
	works := map[string][]hostgate.Usage{}
	for _, gate := range s.gates.Usage() {
		host, work := gate.Host.Split()
		names = append(names, host)
		if work != "" {
			works[host] = append(works[host], gate)
		}
	}
	slices.Sort(names)
	for _, host := range slices.Compact(names) {
		if host == localDisks {
			continue
		}
		h := s.host(host)
		gate := s.gate(host)
		part := s.allowance(h, now)
		share := hostlimit.Limits{Connections: s.limit(h, now), RequestRate: part.rate}
		status := statusOf(gate, s.stated(h.name), share)
		status.Host = hostlimit.Key(host)
		status.Waiting = s.waitingFor(node, h, gate, now)
		all = append(all, withWorks(status, works[host])...)
	}
	return all
}

// withWorks returns a host, followed by the work that has limits of its own there. A request waits at the gates of
// both, but is counted only for the one that holds it back.
func withWorks(host hostlimit.Status, gates []hostgate.Usage) []hostlimit.Status {
	var works []hostlimit.Status
	for _, gate := range gates {
		share := hostlimit.Limits{Connections: gate.Share.Connections, RequestRate: gate.Share.RequestRate}
		work := statusOf(gate, gate.Own, share)
		i := slices.IndexFunc(host.Waiting, func(w hostlimit.Waiting) bool { return gate.IsWorkOf(w.Namespace, host.Host) })
		switch {
		case i < 0 || gate.Waiting == 0 || !work.IsStricterThan(host):
		case gate.Waiting >= host.Waiting[i].Requests: // the jobs wait behind these requests
			work.Waiting = []hostlimit.Waiting{host.Waiting[i]}
			host.Waiting = slices.Delete(host.Waiting, i, i+1)
		default:
			all := &host.Waiting[i]
			all.Requests -= gate.Waiting
			work.Waiting = []hostlimit.Waiting{{Node: all.Node, Namespace: all.Namespace, Requests: gate.Waiting}}
		}
		works = append(works, work)
	}
	return slices.Insert(works, 0, host)
}

// statusOf describes a gate that has a share of its host, except for who waits there.
func statusOf(gate hostgate.Usage, stated, share hostlimit.Limits) hostlimit.Status {
	allowed := share
	var pausedUntil time.Time
	for _, login := range gate.Logins {
		pausedUntil = cmp.Or(pausedUntil, login.PausedUntil)
		if share.Connections > 0 {
			allowed = allowed.Lower(login.Learned)
		}
	}
	return hostlimit.Status{
		Host:        gate.Host,
		Stated:      stated,
		Allowed:     allowed,
		Throttled:   allowed != share || !pausedUntil.IsZero(),
		PausedUntil: pausedUntil,
		Connections: gate.InUse,
		RequestRate: gate.RequestRate,
		Refusals:    gate.Refusals,
	}
}

// waitingFor counts the jobs and requests that wait for a host. Jobs that lack only a slot do not count.
func (s *scheduler) waitingFor(node string, h *hostState, gate hostgate.Usage, now time.Time) (all []hostlimit.Waiting) {
	byNamespace := map[string]hostlimit.Waiting{}
	for name, t := range s.tenants {
		if jobs := t.hosts[h.name].queued; jobs > 0 && !s.hasConnection(t, h, now) {
			byNamespace[name] = hostlimit.Waiting{Jobs: jobs}
		}
	}
	for _, login := range gate.Logins {
		w := byNamespace[login.Namespace]
		w.Requests += login.Waiting
		if !login.PausedUntil.IsZero() {
			w.Jobs = s.unstartedJobs(login.Namespace, h)
		}
		byNamespace[login.Namespace] = w
	}
	for name, w := range byNamespace {
		w.Node = node
		w.Namespace = name
		if w.Jobs+w.Requests > 0 {
			all = append(all, w)
		}
	}
	slices.SortFunc(all, func(a, b hostlimit.Waiting) int { return cmp.Compare(a.Namespace, b.Namespace) })
	return all
}

// whyNoConnection explains why a job of a namespace gets no connection to a host.
func (s *scheduler) whyNoConnection(t *tenant, h *hostState, now time.Time) string {
	why := "all connections to " + cmp.Or(h.name, "local disks") + " are in use"
	switch allowed := s.allowance(h, now).connections; {
	case s.limit(h, now) < allowed:
		why += ", as far as this node can afford them (--memory-budget and the limit on open files)"
	case allowed < s.staticConnections(h.name, s.stated(h.name)):
		why += ", by other nodes too (--host-connections)"
	case h.name != localDisks:
		why += " (--host-connections)"
	}
	return why + t.whyBehind(t.hosts[h.name].open, h.connections)
}

// DescribeGate names the limit for which the requests of a namespace wait at a host's gate, or returns "" if none
// waits.
func DescribeGate(gates *hostgate.Gates, rules *hostlimit.Rules, host hostlimit.Key, ns string) string {
	var own hostlimit.Limits
	for _, work := range gates.Usage() {
		if work.Waiting > 0 && work.IsWorkOf(ns, host) {
			own = own.Lower(work.Own)
		}
	}
	gate := gates.UsageOf(host)
	gate.Logins = slices.DeleteFunc(gate.Logins, func(l hostgate.LoginUsage) bool { return l.Namespace != ns || l.Waiting == 0 })
	share := hostlimit.Limits{Connections: gate.Share.Connections, RequestRate: gate.Share.RequestRate}
	status := statusOf(gate, rules.For(host).Lower(own), share.Lower(own))
	for _, login := range gate.Logins {
		status.Waiting = append(status.Waiting, hostlimit.Waiting{Namespace: ns, Requests: login.Waiting})
	}
	return status.Bottleneck()
}
