package admission

import (
	"cmp"

	"godwit/internal/hostgate"
	"godwit/storage/backend"
	"godwit/transfer/hostlimit"
)

// localDisks is the host of the jobs that copy between local folders.
const localDisks = ""

// The cost of a connection. It has buffers of its own, and a socket beside up to three local files. Half of the
// open files are left to everything else, and so are all but one of memoryParts of the memory budget.
const (
	connectionMemory = 64 << 10
	connectionFiles  = 8
	memoryParts      = 4
)

// NodeConnections returns how many connections a node can afford with a memory budget in bytes and a limit on
// open files, which is 0 if it is unknown.
func NodeConnections(memory, openFiles int64) int {
	affordable := memory / memoryParts / connectionMemory
	if openFiles > 0 {
		affordable = min(affordable, openFiles/connectionFiles)
	}
	return int(affordable)
}

// ChargeConnections makes the connections in use count against the budget of a pool.
func ChargeConnections(gates *hostgate.Gates, pool *backend.BufferPool) {
	pool.SetOverhead(func() int64 { return min(gates.InUse()*connectionMemory, pool.Budget()/memoryParts) })
}

// policy has the limits of hosts as they follow from the settings and the size of the cluster. It is a value that
// other goroutines may use.
type policy struct {
	rules *hostlimit.Rules
	// hostConnections is the default limit of all nodes together for a server.
	hostConnections int
	// nodeConnections is the result of [NodeConnections].
	nodeConnections int
	// nodes is the number of nodes that take work. members includes those that may merely be cut off.
	nodes, members int
	// clustered means that there are other nodes, so that a host's coordinator must be asked.
	clustered bool
}

// isPerNode reports whether each node has connections of its own to a host with the stated limits.
func isPerNode(host string, stated hostlimit.Limits) bool {
	key := hostlimit.Key(host)
	return stated.Connections == 0 && (host == localDisks || key.IsBucket() || key.IsWork())
}

// staticConnections returns this node's equal part of the connections to a host.
func (p policy) staticConnections(host string, stated hostlimit.Limits) int {
	switch {
	case !isPerNode(host, stated):
		return staticShare(cmp.Or(stated.Connections, p.hostConnections), p.nodes)
	case hostlimit.Key(host).IsWork():
		return hostlimit.MaxConnections
	}
	return hostlimit.BucketConnections
}

// affordable returns how many connections this node may open to each of a number of hosts.
func (p policy) affordable(hosts int) int {
	return max(hostlimit.ServerConnections, p.nodeConnections/max(1, hosts))
}

// allowance is a node's part of the limits of a host. The rate applies only if one is stated; 0 then allows
// no request.
type allowance struct {
	connections int
	rate        float64
}

// equalPart returns the allowance of each node if no coordinator divides the limits.
func (p policy) equalPart(host string, stated hostlimit.Limits) allowance {
	return allowance{connections: p.staticConnections(host, stated), rate: stated.RequestRate / float64(p.nodes)}
}

// unleased returns the allowance before the first lease. Other nodes may be using all of a stated limit.
func (p policy) unleased(host string, stated hostlimit.Limits) allowance {
	switch {
	case !p.clustered:
		return p.equalPart(host, stated)
	case stated.Connections > 0:
		return allowance{}
	}
	return allowance{connections: p.staticConnections(host, stated)}
}

// reserve returns the allowance of a node that is cut off, which the coordinator keeps free ([terms.reserved]).
func (p policy) reserve(host string, stated hostlimit.Limits) allowance {
	part := p.unleased(host, stated)
	if stated.Connections > 0 {
		part.connections = stated.Connections / p.members
	}
	units := rateUnits(stated.RequestRate)
	part.rate = stated.RequestRate / float64(units) * float64(units/p.members)
	return part
}

// gateShare returns the share with which a gate enforces an allowance.
func (p policy) gateShare(part allowance, stated hostlimit.Limits) hostgate.Share {
	share := hostgate.Share{
		Connections: min(part.connections, p.affordable(1)),
		RequestRate: part.rate,
		Stated:      stated.Connections > 0,
	}
	switch {
	case stated.RequestRate > 0 && part.rate == 0:
		share.Connections = 0
		share.RequestRate = stated.RequestRate / float64(p.nodes) // for a request that ends a deadlock
	case !share.Stated:
		share.Connections = max(share.Connections, 1) // a default never stops a listing
	}
	return share
}
