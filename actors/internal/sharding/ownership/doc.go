// Package ownership decides which node works on which shard, and holds the lease of this node.
//
// One record in the state store, "owners", is the [Table]. It has the owner of each shard, and the next owner
// while the shard moves. The table changes only by compare-and-swap. The [Keeper] of each node reads the
// table, takes the shards that are free, requests those that the hash proposes for its node, and releases
// those that other nodes request. On one node a shard is idle, active, or finishing its work.
//
// An owner is an incarnation of a node: one period of work under one id. A node begins a new incarnation when
// it starts, and whenever it has had to drop its state. Each node has a lease, a record that it renews to
// show that its incarnation is alive. The lease is in one of these states:
//
//   - Valid: the lease was renewed recently, and the node works.
//   - Late: a renewal is overdue. The node keeps its state, but its [Guard] makes all actions wait.
//   - Idle: the node has no work, and only reads its lease. It renews the lease before its next action.
//   - Revoked: another node has marked the lease. When the node notices that, it is fenced: its Guard refuses
//     all actions until it has the lease of a new incarnation.
//
// Two rules keep two nodes from working on one shard. A node works on a shard only while the table names the
// node and its lease is valid. A node takes a shard from another owner only after that owner's lease has been
// released, revoked, or replaced by that of a newer incarnation. Clocks of different nodes are never
// compared. If a live node is taken for dead because its port refuses connections, two nodes can work on a
// shard until that node's next renewal or until its lease is late. The conditional writes of the records then
// let only one of them publish.
//
// The package never reads a transfer, and never starts or stops work itself. It sends [Orders] to the
// registry in package shardactor, which runs the shards.
//
// docs/adr/ownership.md and docs/adr/leases.md have the reasons for this design, and docs/adr/impairments.md
// has those for the treatment of nodes that are alive but cannot work.
package ownership
