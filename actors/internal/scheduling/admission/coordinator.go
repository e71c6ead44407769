package admission

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"godwit/cluster/placement"
	"godwit/transfer/hostlimit"
)

// staleLeaseTime is how long a node may keep using an old connection lease after a topology change.
const staleLeaseTime = leaseTTL + renewInterval

// coordinator grants leases on connections and request rates for the hosts assigned to this node, keeping the cluster
// within each host's limits. It leases namespace quotas the same way. Callers pass in the current time.
type coordinator struct {
	// self is the name of this node.
	self string
	// hostConnections is the connection limit for hosts without a configured limit.
	hostConnections int
	rules           *hostlimit.Rules
	topology        placement.Topology
	limits          map[string]*hostLimit
	// topologyChangedAt is when the cluster membership last changed, which may have reassigned hosts to other coordinators.
	topologyChangedAt time.Time
	lastUnreachable   map[string]time.Time
}

// demand is a node's request for connections to a host, or for a share of a namespace quota.
type demand struct {
	host        string // host name, or the key of a namespace quota
	jobs        int    // running and waiting jobs
	connections int    // connections that are open or may be opened before the response arrives
	configured  hostlimit.Limits
	rate        float64 // current limit in requests per second
	wantedRate  float64 // requests per second that the node could use
	warnings    []warning
	// pauses holds the Retry-After delays that the node received from the host.
	pauses pauses
	// quota is the cluster-wide limit on the namespace's running jobs.
	quota int
	// claims breaks the demand down by namespace. It is nil if all jobs are in the default namespace.
	claims []claim
}

// lease is a node's share of a host's limits.
type lease struct {
	host        string
	connections int
	// rate is the node's share of the configured request rate.
	rate       float64
	configured hostlimit.Limits
	warnings   []warning
	pauses     pauses
	// overShare lists the namespaces that use more than their fair share while another namespace gets less than its own.
	overShare []string
}

// setTopology updates the topology and releases the leases of nodes that are known to have stopped.
func (c *coordinator) setTopology(topology *placement.Topology, now time.Time) {
	if !slices.Equal(placement.Eligible(c.topology.Members), placement.Eligible(topology.Members)) {
		c.topologyChangedAt = now
	}
	c.recordUnreachable(now)
	c.topology = *topology
	for host, limit := range c.limits {
		if !c.coordinates(host) {
			limit.allLeasesKnownAt = time.Time{}
		}
		for name, use := range limit.nodes {
			if m := topology.Member(name); m != nil && (m.Gone || m.Incarnation != use.incarnation) {
				limit.remove(name, now)
			}
		}
		limit.detachReleasedRates()
	}
}

// recordUnreachable records when each node was last unreachable. A node that reconnects keeps using its default share
// of connections until it gets a new lease, so that share must stay reserved for a while.
func (c *coordinator) recordUnreachable(now time.Time) {
	last := map[string]time.Time{}
	for _, m := range c.topology.Members {
		last[m.Name] = c.lastUnreachable[m.Name]
		if !m.Reachable() && !m.Gone {
			last[m.Name] = now
		}
	}
	c.lastUnreachable = last
}

// expire removes unused hosts and reports whether any hosts remain.
func (c *coordinator) expire(now time.Time) bool {
	maps.DeleteFunc(c.limits, func(_ string, limit *hostLimit) bool { return limit.unused(now) })
	return len(c.limits) > 0
}

// lease grants connections to a node. The result omits hosts that the node no longer needs.
func (c *coordinator) lease(node string, demands []demand, now time.Time) []lease {
	out := make([]lease, 0, len(demands))
	for _, d := range demands {
		limit := c.limits[d.host]
		if limit == nil {
			limit = newHostLimit(now)
			c.limits[d.host] = limit
		}
		limit.pauses = limit.pauses.merge(d.pauses)
		limit.storeWarnings(node, d.warnings, now)
		if d.jobs == 0 {
			limit.remove(node, now)
			continue
		}
		if d.quota == 0 && !hostlimit.Key(d.host).IsWork() {
			d.configured = d.configured.Lower(c.rules.For(hostlimit.Key(d.host)))
		}
		granted := limit.lease(node, d, c.leaseParams(limit, node, d, now), now)
		if m := c.topology.Member(node); m != nil {
			limit.nodes[node].incarnation = m.Incarnation
		}
		out = append(out, granted)
	}
	return out
}

// leaseParams returns the parameters for computing a node's lease.
func (c *coordinator) leaseParams(limit *hostLimit, node string, d demand, now time.Time) leaseParams {
	t := leaseParams{limit: cmp.Or(d.quota, d.configured.Connections, c.hostConnections), nodes: c.nodes(), members: c.members()}
	if !isConfigured(d.configured) || !c.clustered() {
		return t
	}
	limit.expire(now)
	unreported := 0
	for _, m := range c.topology.Members {
		if m.Gone || m.Name == node || limit.nodes[m.Name] != nil {
			continue
		}
		unreported++
		if !m.Reachable() || now.Sub(c.lastUnreachable[m.Name]) < staleLeaseTime {
			t.unreachable++
		}
	}
	switch stale := c.topologyChangedAt.Add(staleLeaseTime); {
	case !limit.allLeasesKnownAt.IsZero(), !c.coordinates(d.host):
	case !now.Before(stale):
		limit.allLeasesKnownAt = stale
	case unreported == 0:
		limit.allLeasesKnownAt = now
	}
	t.unknownLeases = limit.allLeasesKnownAt.IsZero()
	t.unknownRates = t.unknownLeases || now.Sub(limit.allLeasesKnownAt) < time.Second
	return t
}

// coordinates reports whether this node is responsible for dividing the limits of host among the nodes of the cluster.
func (c *coordinator) coordinates(host string) bool {
	return placement.OwnerOfKey(c.topology.Members, host) == c.self
}

// members returns the number of nodes that may be running, at least 1.
func (c *coordinator) members() int {
	return c.count(func(m *placement.Member) bool { return !m.Gone })
}

// clustered reports whether there are other nodes.
func (c *coordinator) clustered() bool { return len(c.topology.Members) > 1 }

// coordinatorOf returns the coordinator for host, or nil if there is none.
func (c *coordinator) coordinatorOf(host string) *placement.Member {
	return c.topology.Member(placement.OwnerOfKey(c.topology.Members, host))
}

// staticShare returns the share of a limit that each node may use without a lease.
func staticShare(limit, nodes int) int { return max(1, limit/nodes) }

// nodes returns the number of nodes that accept jobs, at least 1.
func (c *coordinator) nodes() int { return c.count((*placement.Member).Serves) }

// count returns the number of members that match, at least 1.
func (c *coordinator) count(matches func(*placement.Member) bool) int {
	n := 0
	for i := range c.topology.Members {
		if matches(&c.topology.Members[i]) {
			n++
		}
	}
	return max(1, n)
}
