// Package actors is the actor system of a node.
//
//  1. A transfer is a supervised actor with a persisted snapshot: transferactor/actor.go, with
//     transferactor/snapshot.go and shardactor/supervision.go.
//  2. Gossip tells who is alive and how busy (../cluster/gossip.go, ../cluster/load.go), and shards of
//     actors migrate between the nodes: shardactor/migration.go.
//  3. A completion group is an aggregator actor: completionactor/actor.go.
//  4. It triggers a task actor: taskactor/actor.go.
//
// docs/adr/actors.md has the reasons for this design.
//
// # The tree of actors
//
//	shards               shardactor: the registry of the shards of this node
//	└─ s<hhh>.<n>        shardactor: one shard, which supervises the actors of its active records
//	   ├─ t-<id>.<n>     transferactor: one transfer
//	   ├─ g-<id>.<n>     completionactor: one completion group, which counts its members and decides once
//	   ├─ k-<id>.<n>     taskactor: one task, which is retried until it succeeds
//	   ├─ q-<id>.<n>     groupactor: one transfer group, which gives turns
//	   ├─ s-<id>.<n>     syncactor: one sync, which plans its runs
//	   ├─ b-<id>.<n>     batchactor: one batch of the files of a run
//	   └─ warm-<id>.<n>  warmactor: one warm set
//	slots                internal/scheduling/admission: which transfers and batches run
//	lease                internal/sharding/ownership: renews the lease of this node
//
// The three actors at the top are supervised in guardian.go. Package record has the stored formats.
//
// # Helpers
//
// [System] only combines the actors and their helpers (assemble.go), and its methods delegate to them:
//
//	internal/base        what actors are made of: messages, and the order of writes and effects
//	internal/copying     moves the bytes of transfers, outside the mailboxes
//	internal/requests    serves callers in any goroutine: creates, lists, watches and explains
//	internal/scheduling  shares slots, connections, bandwidth and memory, and balances the nodes
//	internal/sharding    knows which node owns a shard and what is in it, and routes requests there
//
// The router sends a request to the node that owns the transfer's shard. There the request passes
// through the registry and the shard to the transfer's actor, which responds once the change is
// recorded. A transfer that waits or has ended has no actor, only an entry in its shard and its
// record in the store.
//
// A Topology lists the members of the cluster. Requests from other nodes arrive through
// System.Serve; requests to them are sent through Peers.
//
// # Rules
//
//   - A transfer runs only while this process owns its record. The first rejected write stops it.
//   - Receive methods never wait, read or write. I/O runs in goroutines within the scope of the
//     actor (package owner). Their results come back as messages that name the scope, so that an
//     actor that has restarted ignores earlier results.
//   - The Apply functions of package transfer and its neighbors decide what happens next. The
//     packages below this one execute the decisions.
//   - Every node that may own an upload must be able to read its source. Servers do not reject a
//     stale sender, so an upload is taken over only from an owner that has certainly stopped.
package actors
