// Package actors is the door to what runs on a node: transfers, groups and tasks. Each job has
// a package of its own below internal; [System] puts them together and answers the API and other nodes.
// This is its tree of actors:
//
//	shards               package shard: the shards of this node
//	└─ s<hhh>.<n>        package shard: one shard, with actors for what has something to do
//	   ├─ t-<id>.<n>     package job: one transfer, with the effects of its state
//	   ├─ g-<id>.<n>     package sets: one completion group, which counts its members and decides once
//	   ├─ q-<id>.<n>     one transfer group, which gives turns
//	   └─ k-<id>.<n>     one task, which is retried until it succeeds
//	slots                package admission: which transfers run
//	lease                package ownership: renews the lease of this node
//
// A request goes from the router to the node that has the shard of the transfer: to its
// registry, to the shard, and to the transfer's actor, which answers once the change is
// recorded. A transfer that waits or has ended has no actor, only an entry in its shard and its
// record in the store.
//
// A Topology says who is in the cluster. Requests of other nodes come in through System.Serve,
// requests to them go out through Peers.
//
// # Rules
//
//   - A transfer runs only while this process owns its record. The first refused write ends it.
//   - Receive methods never wait, read or write. I/O runs in goroutines within the scope of the
//     actor (package owner). Their results come back as messages that name the scope, so that an
//     actor that has restarted ignores earlier ones.
//   - The Apply functions of package transfer and its neighbors decide what happens next. The
//     packages below this one do it.
//   - Every node that may own an upload must be able to read its source. Servers do not refuse a
//     stale sender, so an upload is taken only from an owner that has certainly ended.
package actors
