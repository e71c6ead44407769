// Package ownership assigns shards to nodes. One record in the state store, "owners", has the owner
// and the next owner of each shard; it changes by compare-and-swap only.
//
// The package has the rules by which a node acquires and releases shards, and decides when
// the lease of another node is revoked. It never reads a transfer, and never starts or stops work itself: it
// sends orders to the registry, which runs the shards.
package ownership
