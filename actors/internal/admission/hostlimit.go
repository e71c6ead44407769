package admission

import (
	"maps"
	"time"
)

// leaseTTL is how long a lease of connections to a host is valid, renewInterval how often it is
// renewed. After a change of the cluster's members jobs move between nodes: for rebalanceTime
// leases are renewed every fastRenewInterval, so that connections follow the jobs.
const (
	leaseTTL          = 4 * time.Second
	renewInterval     = time.Second
	fastRenewInterval = 100 * time.Millisecond
	rebalanceTime     = 3 * time.Second
)

// hostLimit has the leases of connections to one host. It has no clock: callers pass the time.
type hostLimit struct {
	// since is when the first demand arrived. Leases of an earlier coordinator are not known, but
	// have expired after leaseTTL.
	since time.Time
	nodes map[string]*nodeUse
	// busy is until when the host asked for no requests.
	busy time.Time
}

// nodeUse is a node's part of the connections to a host.
type nodeUse struct {
	jobs, connections int
	expires           time.Time
	incarnation       string
}

func newHostLimit(now time.Time) *hostLimit {
	return &hostLimit{since: now, nodes: map[string]*nodeUse{}}
}

// lease returns how many connections a node may open, in proportion to its jobs and without those
// that other nodes still have. running is the number of connections that it has open; static is
// the share that every node may use without a lease.
func (l *hostLimit) lease(node string, jobs, running, limit, static int, now time.Time) int {
	l.expire(now)
	use := l.nodes[node]
	if use == nil {
		use = &nodeUse{}
		l.nodes[node] = use
	}
	use.jobs, use.expires = jobs, now.Add(leaseTTL)
	free := limit
	for name, other := range l.nodes {
		if name != node {
			free -= other.connections
		}
	}
	share := min(l.fairShare(node, limit), max(free, 0))
	if now.Sub(l.since) < leaseTTL {
		share = min(share, static)
	}
	// Open connections are not closed, so no other node may use them.
	use.connections = max(share, running)
	return share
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

// expire removes nodes whose leases have expired.
func (l *hostLimit) expire(now time.Time) {
	maps.DeleteFunc(l.nodes, func(_ string, use *nodeUse) bool { return !use.expires.After(now) })
}

// setBusy sets until when no requests are sent to the host.
func (l *hostLimit) setBusy(until time.Time) {
	if until.After(l.busy) {
		l.busy = until
	}
}

// unused reports whether no node needs connections and the host is not busy.
func (l *hostLimit) unused(now time.Time) bool {
	l.expire(now)
	return len(l.nodes) == 0 && !l.busy.After(now)
}
