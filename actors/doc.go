// Package actors implements a node's actor system.
//
//  1. Each transfer is a supervised actor with a persisted snapshot. See transferactor/actor.go,
//     transferactor/snapshot.go and shardactor/supervision.go.
//  2. Gossip reports each node's liveness and load (../cluster/gossip.go, ../cluster/load.go), and shards of
//     actors migrate between nodes accordingly. See shardactor/migration.go.
//  3. A completion group is an aggregator actor. See completionactor/actor.go.
//  4. When its members have finished, it triggers a task actor. See taskactor/actor.go.
//
// See docs/adr/actors.md for the design rationale.
//
// # Supervision tree
//
//	shards               shardactor: the registry of this node's shards
//	└─ s<hhh>.<n>        shardactor: a shard, which supervises the actors of its active records
//	   ├─ t-<id>.<n>     transferactor: a transfer
//	   ├─ g-<id>.<n>     completionactor: a completion group, which waits for its members and fires once
//	   ├─ k-<id>.<n>     taskactor: a task, which is retried until it succeeds
//	   ├─ q-<id>.<n>     groupactor: a transfer group, which limits how many members run
//	   ├─ s-<id>.<n>     syncactor: a sync, which plans its runs
//	   ├─ b-<id>.<n>     batchactor: a batch of files in a sync run
//	   └─ warm-<id>.<n>  warmactor: a warm set
//	slots                internal/scheduling/admission: schedules transfers and batches
//	lease                internal/sharding/ownership: renews this node's lease
//
// guardian.go supervises the three top-level actors. Package record defines the storage formats.
//
// # Supporting packages
//
// [System] wires the actors to these packages (assemble.go) and delegates its methods to them:
//
//	internal/base        defines messages, and orders writes and effects
//	internal/copying     copies file content, which never passes through a mailbox
//	internal/requests    creates, lists, watches and explains transfers for callers in any goroutine
//	internal/scheduling  allocates slots, connections, bandwidth and memory, and balances load across nodes
//	internal/sharding    tracks each shard's owner and contents, and routes requests
//
// The router sends each request to the node that owns the transfer's shard. There it passes through the registry
// and the shard to the transfer's actor, which responds once the change is persisted. A queued or finished
// transfer has no actor, only an index entry and a record in the state store.
//
// A Topology lists the cluster's nodes. System.Serve handles requests from other nodes, and Peers sends requests to them.
//
// # Invariants
//
//   - A transfer runs only while this process owns its record. The first rejected write stops it.
//   - Receive methods never block or do I/O. I/O runs in goroutines within the actor's scope (see package owner).
//     Their results are messages tagged with that scope, so a restarted actor can ignore stale ones.
//   - All decisions are made by the state machines in package transfer and its subpackages. Actors only execute them.
//   - Every node that may own an upload must be able to read its source. Servers cannot fence off a stale
//     sender, so an upload is taken over only when its previous owner is known to have stopped.
package actors
