package admission

import (
	"maps"
	"slices"
	"time"

	"godwit/transfer/namespace"
)

// leaseTTL is how long a lease of connections to a host is valid, and renewInterval is how often it
// is renewed. Jobs move between nodes after a change of cluster membership, so leases are then
// renewed every fastRenewInterval for rebalanceTime, which lets connections follow the jobs.
const (
	leaseTTL          = 4 * time.Second
	renewInterval     = time.Second
	fastRenewInterval = 100 * time.Millisecond
	rebalanceTime     = 3 * time.Second
)

// hostLimit has the leases of connections to one host. It has no clock: callers pass the time.
type hostLimit struct {
	// since is when the first demand arrived. Leases that an earlier coordinator granted are
	// unknown here, but they have all expired leaseTTL after this time.
	since time.Time
	nodes map[string]*nodeUse
	// busy has the pauses that the host has asked any node for.
	busy pauses
}

// nodeUse is a node's part of the connections to a host.
type nodeUse struct {
	jobs, connections int
	claims            []claim
	expires           time.Time
	incarnation       string
}

func newHostLimit(now time.Time) *hostLimit {
	return &hostLimit{since: now, nodes: map[string]*nodeUse{}}
}

// lease returns how many connections a node may open: its share of limit, excluding connections
// that other nodes still hold. nodes is the size of the cluster.
func (l *hostLimit) lease(node string, d demand, limit, nodes int, now time.Time) lease {
	l.expire(now)
	use := l.nodes[node]
	if use == nil {
		use = &nodeUse{}
		l.nodes[node] = use
	}
	use.jobs = d.jobs
	use.claims = d.claims
	use.expires = now.Add(leaseTTL)
	if d.claims == nil {
		use.claims = []claim{{name: namespace.Default, weight: 1, demand: d.jobs, inUse: min(d.jobs, d.connections)}}
	}
	free := limit
	for name, other := range l.nodes {
		if name != node {
			free -= other.connections
		}
	}
	out := lease{host: d.host, busy: maps.Clone(l.busy)}
	switch claims := l.claims(); {
	case d.quota > 0:
		out.connections = l.quotaShare(node, limit, nodes, now)
	case len(claims) > 1:
		out.connections, out.surplus = l.weightedShare(node, limit, claims)
	default:
		out.connections = l.fairShare(node, limit)
	}
	out.connections = min(out.connections, max(free, 0))
	if now.Sub(l.since) < leaseTTL {
		out.connections = min(out.connections, staticShare(limit, nodes))
	}
	// A smaller lease does not close the node's open connections, so they stay unavailable to other
	// nodes.
	use.connections = max(out.connections, d.connections)
	return out
}

// claims returns the sum of the claims of all nodes for each namespace.
func (l *hostLimit) claims() (sums []claim) {
	for _, use := range l.nodes {
		for _, c := range use.claims {
			if i := indexOf(sums, c.name); i < 0 {
				sums = append(sums, c)
			} else {
				sums[i].demand += c.demand
				sums[i].inUse += c.inUse
			}
		}
	}
	return sums
}

// weightedShare divides limit among the namespaces, and the part of each namespace among the nodes in
// proportion to their demands. It returns the node's share, and the value for lease.surplus.
func (l *hostLimit) weightedShare(node string, limit int, claims []claim) (connections int, surplus []string) {
	claimed := float64(limit) - divide(limit, claims)
	share := 0.0
	for _, own := range l.nodes[node].claims {
		all := claims[indexOf(claims, own.name)]
		share += all.share * float64(own.demand) / float64(all.demand)
	}
	if slices.ContainsFunc(claims, claim.below) {
		for _, c := range claims {
			if c.excess() > 0 {
				surplus = append(surplus, c.name)
			}
		}
	}
	return max(1, whole(share*float64(limit)/claimed)), surplus
}

// quotaTurn is how long the same nodes keep the leftover slots when a quota does not divide evenly.
const quotaTurn = 10 * time.Second

// quotaShare returns a node's part of a quota; the parts of all nodes add up to the quota. Each
// node gets one slot, and the remaining slots are divided in proportion to the nodes' other jobs.
// If there are too few slots for that, the nodes take turns.
func (l *hostLimit) quotaShare(node string, quota, nodes int, now time.Time) int {
	total := 0
	for _, use := range l.nodes {
		total += use.jobs
	}
	if total <= quota {
		return l.nodes[node].jobs + (quota-total)/nodes // so that new jobs start without a request
	}
	names := slices.Sorted(maps.Keys(l.nodes))
	shares := map[string]int{}
	left := quota
	if rest := quota - len(names); rest >= 0 {
		for _, name := range names {
			shares[name] = 1 + rest*(l.nodes[name].jobs-1)/(total-len(names))
			left -= shares[name]
		}
	}
	first := int(now.Unix() / int64(quotaTurn.Seconds()) % int64(len(names)))
	for _, name := range slices.Concat(names[first:], names[:first]) {
		if left > 0 && shares[name] < l.nodes[name].jobs {
			shares[name]++
			left--
		}
	}
	return shares[node]
}

// fairShare divides limit in proportion to the numbers of jobs. A node with jobs gets at least one
// connection.
func (l *hostLimit) fairShare(node string, limit int) int {
	total := 0
	for _, use := range l.nodes {
		total += use.jobs
	}
	mine := l.nodes[node].jobs
	if mine == 0 || total == 0 {
		return 0
	}
	return max(1, limit*mine/total)
}

// remove removes a node that needs no connections any more.
func (l *hostLimit) remove(node string) { delete(l.nodes, node) }

// expire removes the leases and the pauses that have ended.
func (l *hostLimit) expire(now time.Time) {
	l.busy.expire(now)
	maps.DeleteFunc(l.nodes, func(_ string, use *nodeUse) bool { return !use.expires.After(now) })
}

// unused reports whether no node needs connections and the host is not busy.
func (l *hostLimit) unused(now time.Time) bool {
	l.expire(now)
	return len(l.nodes) == 0 && len(l.busy) == 0
}
