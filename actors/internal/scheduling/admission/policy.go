package admission

import (
	"cmp"

	"godwit/transfer/hostlimit"
)

// localDisks is the host of the jobs that copy between local folders.
const localDisks = ""

// The cost of a connection. It has buffers of its own, and a socket beside up to three local files. Half of the
// open files are left to everything else.
const (
	connectionMemory = 128 << 10
	connectionFiles  = 8
)

// NodeConnections returns how many connections a node can afford with a memory budget in bytes and a limit on
// open files, which is 0 if it is unknown.
func NodeConnections(memory, openFiles int64) int {
	affordable := memory / connectionMemory
	if openFiles > 0 {
		affordable = min(affordable, openFiles/connectionFiles)
	}
	return int(affordable)
}

// policy has the limits of hosts as they follow from the settings and the size of the cluster. It is a value that
// other goroutines may use.
type policy struct {
	rules *hostlimit.Rules
	// hostConnections is the default limit of all nodes together for a server.
	hostConnections int
	// nodeConnections is the result of [NodeConnections].
	nodeConnections int
	// nodes is the number of nodes that take work.
	nodes int
	// clustered means that there are other nodes, so that a host's coordinator must be asked.
	clustered bool
}

// stated returns the limits that the settings have for a host.
func (p policy) stated(host string) hostlimit.Limits { return p.rules.For(hostlimit.Key(host)) }

// isPerNode reports whether each node has connections of its own to a host with the stated limits.
func isPerNode(host string, stated hostlimit.Limits) bool {
	return stated.Connections == 0 && (host == localDisks || hostlimit.Key(host).IsBucket())
}

// staticConnections returns this node's equal part of the connections to a host.
func (p policy) staticConnections(host string, stated hostlimit.Limits) int {
	if isPerNode(host, stated) {
		return hostlimit.BucketConnections
	}
	return staticShare(cmp.Or(stated.Connections, p.hostConnections), p.nodes)
}

// affordable returns how many connections this node may open to each of a number of hosts.
func (p policy) affordable(hosts int) int {
	return max(hostlimit.ServerConnections, p.nodeConnections/max(1, hosts))
}
