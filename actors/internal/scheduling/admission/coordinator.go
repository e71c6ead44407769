package admission

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"godwit/cluster/placement"
	"godwit/transfer/hostlimit"
)

// staleLeaseTime is how long after a change of the topology a node may still use what it had before.
const staleLeaseTime = leaseTTL + renewInterval

// coordinator leases connections and request rates of the hosts for which this node is responsible, so that the
// cluster stays within the limit of each host. It leases slots for namespace quotas in the same
// way. It has no clock: callers pass the time.
type coordinator struct {
	// self is the name of this node.
	self string
	// hostConnections applies to the hosts for which rules state nothing.
	hostConnections int
	rules           *hostlimit.Rules
	topology        placement.Topology
	limits          map[string]*hostLimit
	// changed is when hosts may last have changed their coordinators.
	changed time.Time
	// lastCutOff is when each member was last unreachable.
	lastCutOff map[string]time.Time
}

// demand is a node's need for connections to one host, or for a part of a quota.
type demand struct {
	// host is the name of the host or, if quota is set, a key from quotaKey.
	host string
	// jobs is the number of running and waiting jobs. connections is how many connections these
	// jobs have open, or may open before the coordinator responds.
	jobs, connections int
	// stated has the limits in the settings of the node.
	stated hostlimit.Limits
	// rate is how many requests the node may be sending per second, and wantedRate how many it could use.
	rate, wantedRate float64
	warnings         []warning
	// busy has the pauses of the host that this node knows.
	busy pauses
	// quota is how many jobs of a namespace may run on all nodes together.
	quota int
	// claims divides the need by namespace. It is nil if all jobs belong to the default namespace.
	claims []claim
}

// lease is a node's part of the limits of a host.
type lease struct {
	host        string
	connections int
	// rate is the node's part of the rate in stated.
	rate     float64
	stated   hostlimit.Limits
	warnings []warning
	busy     pauses
	// surplus lists the namespaces that use more than their share while another namespace uses less
	// than its own.
	surplus []string
}

// setTopology releases the leases of nodes that have certainly ended.
func (c *coordinator) setTopology(topology *placement.Topology, now time.Time) {
	if !slices.Equal(placement.Eligible(c.topology.Members), placement.Eligible(topology.Members)) {
		c.changed = now
	}
	c.noteCutOff(now)
	c.topology = *topology
	for host, limit := range c.limits {
		if !c.coordinates(host) {
			limit.complete = time.Time{}
		}
		for name, use := range limit.nodes {
			if m := topology.Member(name); m != nil && (m.Gone || m.Incarnation != use.incarnation) {
				limit.remove(name, now)
			}
		}
		limit.disownSpent()
	}
}

// noteCutOff records the unreachable members before the topology changes. One that comes back uses its reserve
// until it has a lease.
func (c *coordinator) noteCutOff(now time.Time) {
	last := map[string]time.Time{}
	for _, m := range c.topology.Members {
		last[m.Name] = c.lastCutOff[m.Name]
		if !m.Reachable() && !m.Gone {
			last[m.Name] = now
		}
	}
	c.lastCutOff = last
}

// expire removes hosts that no node needs, and reports whether any are left.
func (c *coordinator) expire(now time.Time) bool {
	maps.DeleteFunc(c.limits, func(_ string, limit *hostLimit) bool { return limit.unused(now) })
	return len(c.limits) > 0
}

// lease grants connections to a node. The result omits hosts for which the node no longer needs
// connections.
func (c *coordinator) lease(node string, demands []demand, now time.Time) []lease {
	out := make([]lease, 0, len(demands))
	for _, d := range demands {
		limit := c.limits[d.host]
		if limit == nil {
			limit = newHostLimit(now)
			c.limits[d.host] = limit
		}
		limit.busy = limit.busy.with(d.busy)
		limit.post(node, d.warnings, now)
		if d.jobs == 0 {
			limit.remove(node, now)
			continue
		}
		if d.quota == 0 && !hostlimit.Key(d.host).IsWork() {
			d.stated = d.stated.Lower(c.rules.For(hostlimit.Key(d.host)))
		}
		granted := limit.lease(node, d, c.terms(limit, node, d, now), now)
		if m := c.topology.Member(node); m != nil {
			limit.nodes[node].incarnation = m.Incarnation
		}
		out = append(out, granted)
	}
	return out
}

// terms returns the terms on which a node gets a lease.
func (c *coordinator) terms(limit *hostLimit, node string, d demand, now time.Time) terms {
	t := terms{limit: cmp.Or(d.quota, d.stated.Connections, c.hostConnections), nodes: c.nodes(), members: c.members()}
	if !isStated(d.stated) || !c.clustered() {
		return t
	}
	limit.expire(now)
	silent := 0
	for _, m := range c.topology.Members {
		if m.Gone || m.Name == node || limit.nodes[m.Name] != nil {
			continue
		}
		silent++
		if !m.Reachable() || now.Sub(c.lastCutOff[m.Name]) < staleLeaseTime {
			t.cutOff++
		}
	}
	switch stale := c.changed.Add(staleLeaseTime); {
	case !limit.complete.IsZero(), !c.coordinates(d.host):
	case !now.Before(stale):
		limit.complete = stale
	case silent == 0:
		limit.complete = now
	}
	t.unknownLeases = limit.complete.IsZero()
	t.unknownRates = t.unknownLeases || now.Sub(limit.complete) < time.Second
	return t
}

// coordinates reports whether this node is the coordinator of a host.
func (c *coordinator) coordinates(host string) bool {
	return placement.OwnerOfKey(c.topology.Members, host) == c.self
}

// members returns the number of nodes that may be running, at least 1.
func (c *coordinator) members() int {
	n := 0
	for i := range c.topology.Members {
		if !c.topology.Members[i].Gone {
			n++
		}
	}
	return max(1, n)
}

// clustered reports whether there are other nodes.
func (c *coordinator) clustered() bool { return len(c.topology.Members) > 1 }

// coordinatorOf returns the node that coordinates a host, nil if there is none.
func (c *coordinator) coordinatorOf(host string) *placement.Member {
	return c.topology.Member(placement.OwnerOfKey(c.topology.Members, host))
}

// staticShare returns the part of a limit that each node may use without a lease.
func staticShare(limit, nodes int) int { return max(1, limit/nodes) }

// nodes returns the number of nodes that take work, at least 1.
func (c *coordinator) nodes() int {
	n := 0
	for i := range c.topology.Members {
		if c.topology.Members[i].Serves() {
			n++
		}
	}
	return max(1, n)
}
