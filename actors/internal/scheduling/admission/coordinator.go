package admission

import (
	"cmp"
	"maps"
	"time"

	"godwit/cluster/placement"
	"godwit/transfer/hostlimit"
)

// coordinator leases connections to the hosts for which this node is responsible, so that the
// cluster stays within the limit of each host. It leases slots for namespace quotas in the same
// way. It has no clock: callers pass the time.
type coordinator struct {
	// hostConnections applies to the hosts for which rules state nothing.
	hostConnections int
	rules           *hostlimit.Rules
	topology        placement.Topology
	limits          map[string]*hostLimit
}

// demand is a node's need for connections to one host, or for a part of a quota.
type demand struct {
	// host is the name of the host or, if quota is set, a key from quotaKey.
	host string
	// jobs is the number of running and waiting jobs. connections is how many connections these
	// jobs have open, or may open before the coordinator responds.
	jobs, connections int
	// stated has the limits in the settings of the node. An earlier version sends none.
	stated hostlimit.Limits
	// busy has the pauses of the host that this node knows.
	busy pauses
	// quota is how many jobs of a namespace may run on all nodes together.
	quota int
	// claims divides the need by namespace. It is nil if all jobs belong to the default namespace.
	claims []claim
}

// lease is how many connections a node may open to a host.
type lease struct {
	host        string
	connections int
	busy        pauses
	// surplus lists the namespaces that use more than their share while another namespace uses less
	// than its own.
	surplus []string
}

// setTopology releases the leases of nodes that have certainly ended.
func (c *coordinator) setTopology(topology *placement.Topology) {
	c.topology = *topology
	for _, limit := range c.limits {
		for name, use := range limit.nodes {
			if m := topology.Member(name); m != nil && (m.Gone || m.Incarnation != use.incarnation) {
				limit.remove(name)
			}
		}
	}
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
		if d.jobs == 0 {
			limit.remove(node)
			continue
		}
		if d.quota == 0 {
			d.stated = d.stated.Lower(c.rules.For(hostlimit.Key(d.host)))
		}
		granted := limit.lease(node, d, cmp.Or(d.quota, d.stated.Connections, c.hostConnections), c.nodes(), now)
		if m := c.topology.Member(node); m != nil {
			limit.nodes[node].incarnation = m.Incarnation
		}
		out = append(out, granted)
	}
	return out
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
