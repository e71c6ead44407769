package admission

import (
	"maps"
	"slices"
	"time"

	"godwit/transfer/hostlimit"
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
	busy     pauses
	warnings []postedWarning
	// complete is since when no node can hold a part of a stated limit that is unknown here, or zero.
	complete time.Time
	// window is the [rateWindow] of the stated rate.
	window time.Duration
	spent  []spentRate
}

// terms has what a lease depends on besides the demands.
type terms struct {
	// limit is the number of connections or slots to divide.
	limit int
	// nodes and members are as in [policy]. cutOff counts the unreachable members that have no lease.
	nodes, members, cutOff int
	// unknownLeases means that leases of an earlier coordinator may be valid. No node then gets more of a stated
	// limit than it has.
	unknownLeases bool
	// unknownRates lasts a second longer, while the host still counts the requests of those leases.
	unknownRates bool
}

// reserved returns the part of a stated limit that stays free for the members that are cut off.
func (t terms) reserved(limit int) int { return t.cutOff * (limit / t.members) }

// nodeUse is a node's part of the connections to a host.
type nodeUse struct {
	jobs, connections int
	claims            []claim
	expires           time.Time
	incarnation       string
	// rate is the highest rate at which the node may be sending, and wantedUnits how many units it could use.
	rate        float64
	wantedUnits int
}

func newHostLimit(now time.Time) *hostLimit {
	return &hostLimit{since: now, nodes: map[string]*nodeUse{}}
}

// lease returns a node's share of the limits, excluding what other nodes still hold.
func (l *hostLimit) lease(node string, d demand, terms terms, now time.Time) lease {
	l.expire(now)
	use := l.nodes[node]
	if use == nil {
		use = &nodeUse{}
		l.nodes[node] = use
	}
	use.jobs = d.jobs
	use.claims = d.claims
	use.expires = now.Add(leaseTTL)
	if isStated(d.stated) {
		use.expires = use.expires.Add(leaseTTL) // the node counts from the arrival of the response
	}
	if d.claims == nil {
		use.claims = []claim{{name: namespace.Default, weight: 1, demand: d.jobs, inUse: min(d.jobs, d.connections)}}
	}
	out := lease{host: d.host, stated: d.stated, busy: maps.Clone(l.busy), warnings: l.warningsFor(node, now)}
	out.connections, out.surplus = l.leaseConnections(node, d, terms, now)
	if d.stated.RequestRate > 0 {
		out.rate = l.leaseRate(node, d, terms, now)
	}
	return out
}

// leaseConnections returns how many connections a node may open, and the value for lease.surplus.
func (l *hostLimit) leaseConnections(node string, d demand, terms terms, now time.Time) (connections int, surplus []string) {
	if isPerNode(d.host, d.stated) {
		return hostlimit.BucketConnections, nil
	}
	limit := terms.limit
	if d.stated.Connections > 0 {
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
	case d.quota > 0, d.stated.Connections > 0 && l.jobs() > limit:
		connections = l.quotaShare(node, limit, terms.nodes, now)
	default:
		connections = l.fairShare(node, limit)
	}
	connections = min(connections, max(free, 0))
	if now.Sub(l.since) < leaseTTL {
		connections = min(connections, staticShare(limit, terms.nodes))
	}
	if d.stated.Connections > 0 && terms.unknownLeases {
		connections = min(connections, d.connections)
	}
	// A smaller lease does not close the node's open connections, so they stay unavailable to other
	// nodes.
	l.nodes[node].connections = max(connections, d.connections)
	return connections, surplus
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
	total := l.jobs()
	if total <= quota {
		return l.nodes[node].jobs + (quota-total)/nodes // so that new jobs start without a request
	}
	names := inTurn(slices.Collect(maps.Keys(l.nodes)), quotaTurn, now)
	shares := map[string]int{}
	left := quota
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

// inTurn returns names in an order in which each is first for one turn. It sorts its argument.
func inTurn(names []string, turn time.Duration, now time.Time) []string {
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

// fairShare divides limit in proportion to the numbers of jobs. A node with jobs gets at least one
// connection.
func (l *hostLimit) fairShare(node string, limit int) int {
	total := l.jobs()
	mine := l.nodes[node].jobs
	if mine == 0 || total == 0 {
		return 0
	}
	return max(1, limit*mine/total)
}

// remove removes a node that needs no connections any more.
func (l *hostLimit) remove(node string, now time.Time) {
	if l.nodes[node] != nil {
		l.holdRate(node, 0, now)
		delete(l.nodes, node)
	}
}

// expire removes the leases and the pauses that have ended.
func (l *hostLimit) expire(now time.Time) {
	l.busy.expire(now)
	l.spent = slices.DeleteFunc(l.spent, func(s spentRate) bool { return !s.until.After(now) })
	l.warnings = slices.DeleteFunc(l.warnings, func(w postedWarning) bool { return now.Sub(w.posted) >= max(leaseTTL, w.pause) })
	maps.DeleteFunc(l.nodes, func(_ string, use *nodeUse) bool { return !use.expires.After(now) })
}

// unused reports whether no node needs connections and the host is not busy.
func (l *hostLimit) unused(now time.Time) bool {
	l.expire(now)
	return len(l.nodes)+len(l.busy)+len(l.spent)+len(l.warnings) == 0
}
