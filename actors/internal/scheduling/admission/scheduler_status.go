package admission

import (
	"cmp"
	"slices"
	"time"

	"godwit/internal/hostgate"
	"godwit/transfer/hostlimit"
)

// describeHosts returns the status of each host that this node uses, sorted by name.
func (s *scheduler) describeHosts(node string, now time.Time) (all []hostlimit.Status) {
	var names []string
	for _, h := range s.hosts {
		if h.running > 0 || h.queued > 0 {
			names = append(names, h.name)
		}
	}
	jobLimiters := map[string][]hostgate.Usage{}
	for _, gate := range s.limiters.Usage() {
		host, job := gate.Host.Split()
		names = append(names, host)
		if job != "" {
			jobLimiters[host] = append(jobLimiters[host], gate)
		}
	}
	slices.Sort(names)
	for _, host := range slices.Compact(names) {
		if host == localDisks {
			continue
		}
		h := s.host(host)
		gate := s.limiterUsage(host)
		part := s.allowance(h, now)
		share := hostlimit.Limits{Connections: min(part.connections, s.limit(h, now)), RequestRate: part.rate}
		status := statusOf(gate, s.configuredLimits(h.name), share)
		status.Host = hostlimit.Key(host)
		status.Waiting = s.waitingFor(node, h, gate, now)
		all = append(all, withJobLimits(status, jobLimiters[host])...)
	}
	return all
}

// withJobLimits returns the host's status, followed by the status of each job that has its own limits for that host.
func withJobLimits(host hostlimit.Status, limiters []hostgate.Usage) []hostlimit.Status {
	var jobs []hostlimit.Status
	for _, gate := range limiters {
		share := hostlimit.Limits{Connections: gate.Share.Connections, RequestRate: gate.Share.RequestRate}
		job := statusOf(gate, gate.Own, share)
		i := slices.IndexFunc(host.Waiting, func(w hostlimit.Waiting) bool { return gate.IsWorkOf(w.Namespace, host.Host) })
		// A request passes through both the job's limiter and the host's limiter. List it only under the one that is
		// blocking it.
		switch {
		case i < 0 || gate.Waiting == 0 || !job.IsStricterThan(host):
		case gate.Waiting >= host.Waiting[i].Requests: // the queued jobs are waiting behind these requests
			job.Waiting = []hostlimit.Waiting{host.Waiting[i]}
			host.Waiting = slices.Delete(host.Waiting, i, i+1)
		default:
			all := &host.Waiting[i]
			all.Requests -= gate.Waiting
			job.Waiting = []hostlimit.Waiting{{Node: all.Node, Namespace: all.Namespace, Requests: gate.Waiting}}
		}
		jobs = append(jobs, job)
	}
	return slices.Insert(jobs, 0, host)
}

// statusOf converts the state of a host's rate limiter to a status report.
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

// waitingFor counts the jobs and requests that are waiting for a connection to a host, by namespace.
func (s *scheduler) waitingFor(node string, h *hostState, gate hostgate.Usage, now time.Time) (all []hostlimit.Waiting) {
	byNamespace := map[string]hostlimit.Waiting{}
	for name, t := range s.byNamespace {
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

// whyNoConnection explains why a namespace's job cannot get a connection to a host.
func (s *scheduler) whyNoConnection(t *namespaceState, h *hostState, now time.Time) string {
	why := "all connections to " + cmp.Or(h.name, "local disks") + " are in use"
	switch allowed := s.allowance(h, now).connections; {
	case s.limit(h, now) < allowed:
		why += " (limited by --memory-budget and the open file limit)"
	case allowed < s.staticConnections(h.name, s.configuredLimits(h.name)):
		why += ", some by other nodes (--host-connections)"
	case h.name != localDisks:
		why += " (--host-connections)"
	}
	return why + t.describeSharing(t.hosts[h.name].open, h.connections)
}

// DescribeLimiter describes the limit that is delaying a namespace's requests to a host, or returns "" if no requests
// are waiting.
func DescribeLimiter(limiters *hostgate.Gates, rules *hostlimit.Rules, host hostlimit.Key, ns string) string {
	var own hostlimit.Limits
	for _, job := range limiters.Usage() {
		if job.Waiting > 0 && job.IsWorkOf(ns, host) {
			own = own.Lower(job.Own)
		}
	}
	gate := limiters.UsageOf(host)
	gate.Logins = slices.DeleteFunc(gate.Logins, func(l hostgate.LoginUsage) bool { return l.Namespace != ns || l.Waiting == 0 })
	if gate.Congested && len(gate.Logins) > 0 {
		return "the speed of the network link to " + string(host)
	}
	share := hostlimit.Limits{Connections: gate.Share.Connections, RequestRate: gate.Share.RequestRate}
	status := statusOf(gate, rules.For(host).Lower(own), share.Lower(own))
	for _, login := range gate.Logins {
		status.Waiting = append(status.Waiting, hostlimit.Waiting{Namespace: ns, Requests: login.Waiting})
	}
	return status.Bottleneck()
}
