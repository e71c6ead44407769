// Package ownership assigns shards to nodes and maintains this node's lease.
//
// Running a transfer on two nodes would corrupt its result, and a node cannot distinguish a dead peer from a slow one. Each
// record is therefore hashed by ID to one of 1,024 shards, and shard ownership is decided by conditional writes to the
// state store. Gossip and messages between nodes are only hints. The package never reads transfers or starts or stops jobs
// itself; it sends [Orders] to the registry in package shardactor.
//
// See docs/adr/ownership.md and docs/adr/leases.md for the design rationale, and docs/adr/impairments.md for the handling
// of degraded nodes.
//
// # Leases
//
// An owner is an incarnation of a node, identified by a unique ID. A node starts a new incarnation at startup and whenever
// it has to discard its state. Its lease is the record nodes/NAME, which contains the incarnation ID. The node checks its
// [Guard] before it transfers data, writes a record, publishes or removes a file, or delivers a task. A lease is in one of
// four states:
//
//   - Valid: the last successful renewal started less than 5 s ago. The node runs normally and renews every 2 s.
//   - Late: a renewal is overdue. The node keeps its state and connections, but the Guard blocks all actions. If a renewal
//     then succeeds, no shard was taken over, and jobs continue where they left off.
//   - Idle: there was no activity for 10 s, or only a brief burst after 30 s of inactivity. The node marks the lease as
//     idle and polls it every 5 s instead of renewing it. It renews before its next action, or if the lease changes or
//     cannot be read.
//   - Revoked: another node revoked the lease. The node finds out at its next renewal, or from its peers if it cannot reach
//     the store. It is then fenced: it drops all jobs without writing anything and restarts as a new incarnation with no
//     shards. The Guard permanently rejects actions from the old incarnation.
//
// A node that detects a state store rollback also fences itself, and restores what it can before restarting; see
// [Recovery]. A node stops if another process holds the lease for its name.
//
// # Shard handoff
//
// The "owners" record holds the [Table], which lists each shard's owner and, during a move, its next owner. Each node's
// [Manager] reads the table on every renewal, after a hint, and at least once a minute.
//
//  1. Rendezvous hashing over the healthy nodes proposes an owner for each shard.
//  2. If the shard is free, the proposed node writes itself as the owner. If the shard has a live owner, the proposed node
//     writes itself as the next owner and sends a hint.
//  3. The owner stops the shard's jobs, waiting for those that cannot be resumed to finish. Once all jobs have stopped or
//     been abandoned, it writes the new owner, provided that the request is still pending.
//  4. The new owner reads the table and loads the shard.
//
// A draining or cordoned node releases its shards without being asked, except that a cordoned node keeps them if no other
// node is available. Requests from degraded nodes are not granted. An owner may also lend a shard to another node for load
// balancing, in which case the proposed node does not request it.
//
// # Failover
//
// An owner is dead once its lease is released, revoked or held by a newer incarnation. The first node to notice reassigns
// the owner's shards to the proposed nodes. A node monitors a peer's lease only while gossip reports that the peer is
// unreachable or has lost access to the store. It revokes the lease with a conditional write, which fails if the owner
// renewed it in the meantime:
//
//   - A node revokes a lease after observing no renewal for 7.5 s. It counts only the time during which its own reads
//     succeeded and its own lease was not late. A store outage that affects all nodes therefore moves no shards, no matter
//     how long it lasts: each owner has 7.5 s to renew afterwards.
//   - If the lease is idle, the node first clears the idle flag. A live owner notices this and renews in time.
//   - The lease is revoked immediately if the owner's port used to accept connections and now refuses them, as happens when
//     a process is killed. This reason is recorded in the lease. If the owner turns out to be alive, it keeps that record
//     until its process exits, and refused connections no longer cause a revocation.
//
// An owner that is unreachable from its peers but can reach the store keeps renewing its lease, which cannot be revoked.
// After 10 s, the majority side of such a partition requests the minority's shards, which are handed off as described
// above. If both sides are the same size, no shards move, and requests for the other side's shards fail.
//
// A standalone node owns all shards and does not use the table, so a command can share a data folder with a server. Each
// record then belongs to the process that last wrote it, until that process releases it or exits; see [Claims].
//
// # Invariants
//
//   - A node runs a shard only while its lease is valid and it is the owner in the table it last read or wrote. No jobs
//     start based on a table that is only planned, or whose write had an unknown outcome.
//   - A shard changes owner only if the old owner hands it off after its jobs have stopped or been abandoned, or if the old
//     owner is dead. The registry abandons jobs that do not stop within 30 s, or 3 s on a node with a hung mount.
//   - Clocks on different nodes are never compared. A node's own clock includes time during which the machine was
//     suspended.
//
// Two nodes can still run the same shard for up to 5 s if a live node is revoked because its port refused connections.
// Abandoned jobs may still be running when the next owner starts, and a request can be delayed after passing the Guard.
// Every record write is therefore conditional as well, so only one node can publish a result. history_test.go simulates
// these rules, and violates each rule once to verify that the simulation detects it.
//
// # Reading order
//
// For shards, read table.go for the rules, then manager.go and view.go, which apply them. For this node's lease, read
// lease_guard.go, lease_holder.go and lease_record.go. For other nodes' leases, read leases.go and nodes.go. Special cases
// are handled in partition.go, handover.go, claims.go and lease_rollback.go.
package ownership
