// Package admission decides which jobs of a node may run, and which should run on another node.
//
// It manages the node's slots, the queue of waiting jobs, and the connections to each host, which
// one of the nodes, the host's coordinator, leases to all that need some. It reports the node's
// load to the others, and gives shards to those with more room. It does not start or stop jobs: it
// sends a message to the actor that requested a slot.
package admission
