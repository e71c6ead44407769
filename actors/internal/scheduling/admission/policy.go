package admission

import (
	"cmp"

	"godwit/internal/hostgate"
	"godwit/storage/backend"
	"godwit/transfer/hostlimit"
)

// localDisks is the host name used for copies between local folders.
const localDisks = ""

const (
	connectionMemory = 64 << 10 // estimated buffer memory per connection
	connectionFiles  = 8        // a socket and three local files, doubled to leave half of the file descriptors free
	memoryParts      = 4        // connections may use a quarter of the memory budget
)

// NodeConnections returns the maximum number of connections for a node, given its memory budget in bytes and its open
// file limit (0 if unknown).
func NodeConnections(memory, openFiles int64) int {
	affordable := memory / memoryParts / connectionMemory
	if openFiles > 0 {
		affordable = min(affordable, openFiles/connectionFiles)
	}
	return int(affordable)
}

// ChargeConnections makes the buffer pool set aside part of its budget for the memory that open connections use.
func ChargeConnections(limiters *hostgate.Gates, pool *backend.BufferPool) {
	pool.SetOverhead(func() int64 { return min(limiters.InUse()*connectionMemory, pool.Budget()/memoryParts) })
}

// policy holds the host limits derived from the configuration and the cluster size. It is a value type and may be
// passed to other goroutines.
type policy struct {
	rules *hostlimit.Rules
	// hostConnections is the default cluster-wide connection limit per server.
	hostConnections int
	// nodeConnections is the maximum number of connections this node can open to all hosts combined.
	nodeConnections int
	nodes           int // nodes that accept jobs
	members         int // all nodes, including unreachable ones
	// clustered is true if there are other nodes, in which case leases must be requested from each host's coordinator.
	clustered bool
}

// isPerNode reports whether the connection limit for host applies to each node separately instead of cluster-wide.
func isPerNode(host string, stated hostlimit.Limits) bool {
	key := hostlimit.Key(host)
	return stated.Connections == 0 && (host == localDisks || key.IsBucket() || key.IsWork())
}

// staticConnections returns this node's equal share of the connections to a host.
func (p policy) staticConnections(host string, stated hostlimit.Limits) int {
	switch {
	case !isPerNode(host, stated):
		return staticShare(cmp.Or(stated.Connections, p.hostConnections), p.nodes)
	case hostlimit.Key(host).IsWork():
		return hostlimit.MaxConnections
	}
	return hostlimit.BucketConnections
}

// maxPerHost divides this node's connection limit among the given number of hosts.
func (p policy) maxPerHost(hosts int) int {
	return max(hostlimit.ServerConnections, p.nodeConnections/max(1, hosts))
}

// allowance is a node's share of a host's limits.
type allowance struct {
	connections int
	rate        float64 // requests per second; 0 blocks all requests if the host has a rate limit
}

// equalShare returns each node's share of a host's limits when they are split equally.
func (p policy) equalShare(host string, stated hostlimit.Limits) allowance {
	return allowance{connections: p.staticConnections(host, stated), rate: stated.RequestRate / float64(p.nodes)}
}

// initialShare returns the limits that a node uses until it gets its first lease.
func (p policy) initialShare(host string, stated hostlimit.Limits) allowance {
	switch {
	case !p.clustered:
		return p.equalShare(host, stated)
	case stated.Connections > 0:
		// Open no connections until the first lease arrives, since other nodes may already be using all that the user's
		// limit allows.
		return allowance{}
	}
	return allowance{connections: p.staticConnections(host, stated)}
}

// fallbackShare returns the limits that a node uses while it cannot reach the coordinator. The coordinator keeps this
// share in reserve for unreachable nodes.
func (p policy) fallbackShare(host string, stated hostlimit.Limits) allowance {
	part := p.initialShare(host, stated)
	if stated.Connections > 0 {
		part.connections = stated.Connections / p.members
	}
	units := rateUnits(stated.RequestRate)
	part.rate = stated.RequestRate / float64(units) * float64(units/p.members)
	return part
}

// limiterShare converts this node's share of a host's limits to settings for the host's rate limiter.
func (p policy) limiterShare(part allowance, stated hostlimit.Limits) hostgate.Share {
	share := hostgate.Share{
		Connections: min(part.connections, p.maxPerHost(1)),
		RequestRate: part.rate,
		Stated:      stated.Connections > 0,
	}
	switch {
	case stated.RequestRate > 0 && part.rate == 0:
		share.Connections = 0
		share.RequestRate = stated.RequestRate / float64(p.nodes) // used by a request that is let through to break a deadlock
	case !share.Stated:
		share.Connections = max(share.Connections, 1) // a default limit must never block a listing
	}
	return share
}
