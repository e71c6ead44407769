package admission

import (
	"maps"
	"slices"
	"time"

	"godwit/transfer/hostlimit"
	"godwit/transfer/namespace"
)

const (
	leaseTTL      = 4 * time.Second // lifetime of a connection lease
	renewInterval = time.Second
	// Leases are renewed more often for a while after a node joins or leaves, so that connections quickly follow the jobs.
	fastRenewInterval = 100 * time.Millisecond
	rebalanceTime     = 3 * time.Second
)

// hostLimit tracks the connection leases for one host. Callers pass in the current time.
type hostLimit struct {
	// createdAt is when this node received its first lease request for the host. If another node coordinated the host
	// before, the leases that it granted may remain valid for up to leaseTTL after this time.
	createdAt time.Time
	nodes     map[string]*nodeUse
	// pauses holds the Retry-After delays that any node received from the host.
	pauses   pauses
	warnings []postedWarning
	// allLeasesKnownAt is when this node could first be sure that it knew of every lease for the host, because those
	// granted by the previous coordinator had all been renewed here or had expired. It is zero until then.
	allLeasesKnownAt time.Time
	// window is the period over which the host is assumed to measure the request rate.
	window   time.Duration
	released []releasedRate
}

// leaseParams holds the cluster-wide parameters for computing a lease.
type leaseParams struct {
	// limit is the number of connections or slots to divide.
	limit       int
	nodes       int // nodes that accept jobs
	members     int // all nodes that may be running
	unreachable int // unreachable nodes without a lease
	// unknownLeases is true while leases granted by a previous coordinator may still be valid. During that time it is
	// unsafe to increase any node's share.
	unknownLeases bool
	// unknownRates is true shortly after a coordinator change, when the other nodes' recent request rates are not yet known.
	unknownRates bool
}

// reserved returns the portion of limit that unreachable nodes may still be using.
func (t leaseParams) reserved(limit int) int { return t.unreachable * (limit / t.members) }

// nodeUse tracks one node's share of the connections to a host.
type nodeUse struct {
	jobs, connections int
	claims            []claim
	expires           time.Time
	incarnation       string
	rate              float64 // maximum requests per second
	wantedUnits       int     // requested rate, in units of about one request per second
}

func newHostLimit(now time.Time) *hostLimit {
	return &hostLimit{createdAt: now, nodes: map[string]*nodeUse{}}
}

// lease returns a node's share of the limits, excluding anything still held by other nodes.
func (l *hostLimit) lease(node string, d demand, terms leaseParams, now time.Time) lease {
	l.expire(now)
	use := l.nodes[node]
	if use == nil {
		use = &nodeUse{}
		l.nodes[node] = use
	}
	use.jobs = d.jobs
	use.claims = d.claims
	use.expires = now.Add(leaseTTL)
	if isConfigured(d.configured) {
		use.expires = use.expires.Add(leaseTTL) // the node starts the lease timer only when the response arrives
	}
	if d.claims == nil {
		use.claims = []claim{{name: namespace.Default, weight: 1, demand: d.jobs, inUse: min(d.jobs, d.connections)}}
	}
	out := lease{host: d.host, configured: d.configured, pauses: maps.Clone(l.pauses), warnings: l.warningsFor(node, now)}
	out.connections, out.overShare = l.leaseConnections(node, d, terms, now)
	if d.configured.RequestRate > 0 {
		out.rate = l.leaseRate(node, d, terms, now)
	}
	return out
}

// leaseConnections returns how many connections a node may open, and the namespaces that exceed their fair share.
func (l *hostLimit) leaseConnections(node string, d demand, terms leaseParams, now time.Time) (connections int, surplus []string) {
	if isPerNode(d.host, d.configured) {
		return hostlimit.BucketConnections, nil
	}
	limit := terms.limit
	if d.configured.Connections > 0 {
		limit -= terms.reserved(limit)
	}
	free := limit
	for name, other := range l.nodes {
		if name != node {
			free -= other.connections
		}
	}
	switch claims := l.claims(); {
	case len(claims) > 1:
		connections, surplus = l.weightedShare(node, limit, claims)
	case d.quota > 0, d.configured.Connections > 0 && l.jobs() > limit:
		connections = l.quotaShare(node, limit, terms.nodes, now)
	default:
		connections = l.fairShare(node, limit)
	}
	connections = min(connections, max(free, 0))
	if now.Sub(l.createdAt) < leaseTTL {
		connections = min(connections, staticShare(limit, terms.nodes))
	}
	if d.configured.Connections > 0 && terms.unknownLeases {
		connections = min(connections, d.connections)
	}
	// The node may still have more connections open than its new lease allows. Count them until it has closed them.
	l.nodes[node].connections = max(connections, d.connections)
	return connections, surplus
}

// claims returns each namespace's cluster-wide demand for connections to the host.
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

// weightedShare returns how many of limit connections a node gets. The connections are first divided among the
// namespaces by weight, and then among the nodes by demand. If any namespace has less than its fair share, surplus
// lists those that have more.
func (l *hostLimit) weightedShare(node string, limit int, claims []claim) (connections int, surplus []string) {
	claimed := float64(limit) - divide(limit, claims)
	share := 0.0
	for _, own := range l.nodes[node].claims {
		all := claims[indexOf(claims, own.name)]
		share += all.share * float64(own.demand) / float64(all.demand)
	}
	if slices.ContainsFunc(claims, claim.belowShare) {
		for _, c := range claims {
			if c.excess() > 0 {
				surplus = append(surplus, c.name)
			}
		}
	}
	return max(1, floorShare(share*float64(limit)/claimed)), surplus
}

// quotaRotation is how often the leftover slots rotate between nodes when a quota does not divide evenly.
const quotaRotation = 10 * time.Second

// quotaShare returns how many of a namespace's jobs a node may run under a cluster-wide quota.
func (l *hostLimit) quotaShare(node string, quota, nodes int, now time.Time) int {
	total := l.jobs()
	if total <= quota {
		return l.nodes[node].jobs + (quota-total)/nodes // spare slots let new jobs start without a lease request
	}
	names := rotated(slices.Collect(maps.Keys(l.nodes)), quotaRotation, now)
	shares := map[string]int{}
	left := quota
	// Give each node one slot and divide the rest by demand. Slots that do not divide evenly rotate between the nodes.
	if rest := quota - len(names); rest >= 0 {
		for _, name := range names {
			shares[name] = 1 + rest*(l.nodes[name].jobs-1)/(total-len(names))
			left -= shares[name]
		}
	}
	for _, name := range names {
		if left > 0 && shares[name] < l.nodes[name].jobs {
			shares[name]++
			left--
		}
	}
	return shares[node]
}

// rotated returns names in round-robin order, advancing by one position per period. It sorts names in place.
func rotated(names []string, turn time.Duration, now time.Time) []string {
	slices.Sort(names)
	first := int(now.Unix() / int64(turn.Seconds()) % int64(max(1, len(names))))
	return slices.Concat(names[first:], names[:first])
}

// jobs returns the number of jobs on all nodes.
func (l *hostLimit) jobs() (total int) {
	for _, use := range l.nodes {
		total += use.jobs
	}
	return total
}

// fairShare divides limit in proportion to each node's job count. A node with jobs gets at least one connection.
func (l *hostLimit) fairShare(node string, limit int) int {
	total := l.jobs()
	mine := l.nodes[node].jobs
	if mine == 0 || total == 0 {
		return 0
	}
	return max(1, limit*mine/total)
}

// remove removes a node that no longer needs connections.
func (l *hostLimit) remove(node string, now time.Time) {
	if l.nodes[node] != nil {
		l.setRate(node, 0, now)
		delete(l.nodes, node)
	}
}

// expire removes expired leases and pauses.
func (l *hostLimit) expire(now time.Time) {
	l.pauses.expire(now)
	l.released = slices.DeleteFunc(l.released, func(s releasedRate) bool { return !s.until.After(now) })
	l.warnings = slices.DeleteFunc(l.warnings, func(w postedWarning) bool { return now.Sub(w.posted) >= max(leaseTTL, w.pause) })
	maps.DeleteFunc(l.nodes, func(_ string, use *nodeUse) bool { return !use.expires.After(now) })
}

// unused reports whether the host has no active leases, Retry-After pauses or throttling warnings, so that its state
// can be discarded.
func (l *hostLimit) unused(now time.Time) bool {
	l.expire(now)
	return len(l.nodes)+len(l.pauses)+len(l.released)+len(l.warnings) == 0
}
