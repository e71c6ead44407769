// Package actors is the entry point to the transfers, syncs, groups and tasks that run on a node.
// [System] only combines the packages below internal (assemble.go), and its methods delegate to them:
//
//	intake    checks new transfers and commands; inspect compares destinations with sources
//	router    sends a request to the node that owns its shard
//	lists     lists and counts across all nodes
//	watch     follows transfers and reads their results
//	explain   says why a transfer does not run
//	admin     drains and cordons nodes; capacity balances work and shares links among them
//
// These packages are called from any goroutine. Through package local they ask the tree of actors:
//
//	shards               package shard: the shards of this node
//	└─ s<hhh>.<n>        package shard: one shard, with actors for its active records
//	   ├─ t-<id>.<n>     package job: one transfer, with the effects of its state
//	   ├─ g-<id>.<n>     package groupactor: one completion group, which counts its members and decides once
//	   ├─ q-<id>.<n>     one transfer group, which gives turns
//	   ├─ k-<id>.<n>     one task, which is retried until it succeeds
//	   ├─ s-<id>.<n>     package syncactor: one sync, which plans its runs
//	   ├─ b-<id>.<n>     package batchactor: one batch of the files of a run
//	   └─ warm-<id>.<n>  package warmactor: one warm set
//	slots                package admission: which transfers run
//	lease                package ownership: renews the lease of this node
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
