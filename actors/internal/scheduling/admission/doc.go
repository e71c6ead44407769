// Package admission decides which jobs of a node may run, how fast, and which should run on another
// node.
//
// It manages the node's slots, the queue of waiting jobs, and the connections to each host. One
// node, the host's coordinator, leases those connections and the host's request rate to the other nodes,
// whose gates (package hostgate) enforce the leases. Namespaces share slots
// and connections by weight, within their quotas. The package reports the node's load, and gives
// shards to nodes with more capacity. It does not start or stop jobs: it sends a message to the
// actor that requested a slot.
//
// [Links] counts and delays the bytes on the node's network links; package transfer/link decides
// whether a transfer may use a link.
//
// docs/adr/host-leases.md and docs/adr/placement.md have the reasons for this design.
package admission
