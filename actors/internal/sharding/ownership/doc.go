// Package ownership assigns shards to nodes and holds the lease of this node.
//
// One record in the state store, "owners", has the owner and the next owner of each shard; it
// changes by compare-and-swap only. Each node has a lease, which another node must revoke before
// taking over the shards. The [Guard] blocks the actions of this node while its lease is late or
// idle.
//
// The package never reads a transfer, and never starts or stops work itself: it sends orders to the
// registry, which runs the shards.
package ownership
