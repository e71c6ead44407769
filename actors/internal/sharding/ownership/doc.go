// Package ownership decides which node works on which shard, and holds the lease of this node.
//
// Two nodes that run one transfer would corrupt its result, and no node can tell a dead peer from a slow one. Each
// record therefore belongs to one of 1,024 shards, by a hash of its id, and conditional writes to the state store
// decide who owns a shard. Gossip and messages between nodes are only hints. The package never reads a transfer,
// and never starts or stops work itself. It sends [Orders] to the registry in package shardactor.
//
// docs/adr/ownership.md and docs/adr/leases.md have the reasons for this design, and docs/adr/impairments.md
// has those for the treatment of nodes that are alive but cannot work.
//
// # Leases
//
// An owner is an incarnation of a node: one period of work under one id. A node begins a new incarnation when it
// starts, and whenever it has had to drop its state. Its lease is the record nodes/NAME, which names the
// incarnation. The node passes its [Guard] before it moves bytes, writes a record, publishes or removes a file, or
// delivers a task. The lease is in one of these states:
//
//   - Valid: a successful renewal started less than 5 s ago. The node works, and renews every 2 s.
//   - Late: a renewal is overdue. The node keeps its state and its connections, but the Guard makes all actions
//     wait. If a renewal then succeeds, nothing was taken, and the work continues where it was.
//   - Idle: there has been no action for 10 s, or for a moment after brief work that ended a rest of 30 s. The node
//     marks the lease, and only reads it every 5 s. It renews the lease before its next action, when the lease has
//     changed, or when the read fails.
//   - Revoked: another node has marked the lease. The node learns that from its next renewal, or from other nodes
//     if it cannot reach the store. It is then fenced: it drops all work without writing anything, and starts again
//     as a new incarnation without shards. The Guard refuses the actions of the old incarnation for ever.
//
// A node that finds the store older than it has written it also fences itself, and restores what it can before it
// starts again; see [Recovery]. A node that finds the lease of another process under its name stops.
//
// # Handing over a shard
//
// The record "owners" is the [Table]. It has the owner of each shard, and the next owner while the shard moves.
// The [Keeper] of each node reads the table at each renewal, after a hint, and at least once per minute.
//
//  1. Rendezvous hashing over the members that can work proposes an owner for each shard.
//  2. The proposed node takes a free shard by writing itself as the owner. If the shard has a live owner, it
//     writes itself as the next owner, and sends a hint.
//  3. The owner lets the work of that shard stop, which takes as long as its running work that cannot resume. It
//     writes the new owner only when the work has stopped or was given up, and if the request still stands.
//  4. The new owner reads the table, and loads the shard.
//
// A node that is drained or cordoned releases its shards unasked, but a cordoned node keeps them if no other node can
// work. The requests of a node that cannot work are not granted. An owner may also lend a shard to balance the load,
// and the proposed node does not request that shard.
//
// # Taking over from a dead node
//
// An owner has ended when its lease is released or revoked, or names a newer incarnation. The first node that
// notices this assigns the shards of that owner to the proposed nodes. A node examines a lease only while gossip
// reports the owner as unreachable, or as having lost the store. It revokes the lease by a conditional write, which
// fails if the owner has renewed meanwhile:
//
//   - It revokes after it has watched the lease for 7.5 s without a renewal. It counts only time in which its own
//     reads succeeded and its own lease was not late. An outage of the store for all nodes therefore moves no shard,
//     however long it lasts: afterwards each owner has 7.5 s to renew.
//   - If the lease is idle, it first clears the idle mark. A live owner notices that and renews in time.
//   - It revokes at once if the owner's port used to accept connections and now refuses them, as after a kill. It
//     notes that reason in the lease. If the owner is alive after all, it keeps the note for the life of its
//     process, and refused connections no longer count against it.
//
// An owner that no node can reach, but that reaches the store, keeps renewing and cannot be revoked. After 10 s of
// silence, the larger side of such a partition requests the shards of the smaller side, which hands them over as
// above. If both sides have the same size, no shard moves, and requests for the shards of the other side fail.
//
// A node without a cluster has all shards and uses no table. A command on a data folder may thus share its state
// with a server. Each leaves a record to the process that wrote it last, until that process releases it or has
// ended; see [Claims].
//
// # Invariants
//
//   - A node works on a shard only while its lease is valid, and the table that it last read or wrote names it. A
//     table that is only planned, or whose write has an unknown outcome, starts no work.
//   - A shard gets a new owner only from its old owner after the work has stopped or was given up, or after that owner
//     has ended. The registry gives up work that has not obeyed the order to stop after 30 s, or after 3 s on a
//     node with a frozen mount.
//   - Clocks of different nodes are never compared. A node's own time includes suspensions of its machine.
//
// Two nodes can still work on one shard for up to 5 s after a live node was revoked for its refusing port. Work that
// was given up may still be running when the next owner begins. A request can also be delayed after it has passed the
// Guard. Every write of a record is therefore conditional too, which lets only one node publish. history_test.go
// simulates these rules, also with mixed versions, and breaks each of them once to show that the simulation notices.
//
// # Order of reading
//
// For the shards, read table.go, which has the rules, then keeper.go and view.go, which run them. For the lease of
// this node, read lease_guard.go, lease_holder.go and lease_record.go. For the leases of others, read leases.go and
// nodes.go. The special cases are in partition.go, give.go, claims.go and lease_rollback.go.
package ownership
