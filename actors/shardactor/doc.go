// Package shardactor implements the actors that run a node's shards.
//
// A node may own very many records, most of them inactive, and may gain or lose them at any time. A record holds a
// transfer or an entity (a group, task, sync, batch or warm set), and its ID hashes to one of 1,024 shards. The registry
// actor starts and stops shards as directed by package ownership, and forwards requests to them. A shard actor keeps a
// row for each record, but starts child actors only for active ones. A transfer's row includes its index entry, which
// holds the few fields needed for scheduling and listing. The transfer state machine itself is in package transfer.
//
// # Loading a shard
//
//  1. The registry lists the shard's keys, and indexes the stored summaries of finished records whose versions still
//     match. A shard with no other records gets an actor only when one is needed.
//  2. The shard reads the remaining records. At most 32 shards load at once, but those with transfers that were running
//     on a dead node skip the queue.
//  3. Transfers that were running are requeued, and each unfinished entity gets an actor. Jobs left behind by a
//     standalone command are shown as paused until a user resumes them.
//
// Until then, the registry rejects requests for the shard as "not here", and the router retries them. If a process
// outside the cluster still owns a record, the shard skips it and checks every second whether that process has exited.
//
// # Life of a transfer
//
//  1. The registry rejects a new or retried transfer if another unfinished transfer on this node writes to the same
//     file; see [index.DestinationKey]. It does not check other nodes.
//  2. The shard writes the record, asks the completion group (if any) to accept the transfer, and then responds. If the
//     group rejects it, the record is deleted. If the group does not respond, the client is told to retry and the shard
//     keeps asking; a later rejection cancels the transfer. If the group does not exist, or the transfer was added to it
//     after creation, the transfer is only removed from the group.
//  3. The shard requests a permit from the transfer group (if any), and then a slot from package admission. A queued
//     transfer has no actor, so reads are served from its record.
//  4. A slot grant or a command activates the actor, which reports each change. The shard updates the index and notifies
//     the groups. Groups also poll their members, so a lost report causes only a delay.
//  5. An idle actor reports the sequence number of the last request it saw. The shard passivates it unless a later
//     request is in flight. Requests that arrive while it is stopping are stashed, and activate a new actor.
//  6. The shard wakes paused transfers at their scheduled times, one at a time.
//  7. Once a finished transfer is cleaned up, its entry is reduced to a summary and its row is evicted.
//  8. After the retention period the transfer is deleted, at most 16 per second per shard and in 32 shards at once.
//
// Entities are activated and passivated in the same way, and tell the shard when to reactivate them.
//
// # Releasing a shard
//
// On a healthy node, a shard first waits for running jobs that cannot be resumed, whatever the reason for the move;
// see handoff.go. It stops waiting if the node stops or becomes degraded.
//
// The shard then starts nothing new. Tasks cancel their attempts and record the interruption. Running transfers get a
// grace period to store their parts in flight (1.5 s on shutdown or drain, otherwise 6 s), and are recorded as released.
// The next owner gets the shard only after its last actor has stopped. If that takes more than 30 s, or 3 s on a node
// with a frozen mount, the shard is released anyway, and the next owner recovers as it would after a crash.
//
// A node that loses its lease, or finds that another node owns a shard, stops immediately and writes nothing. Load
// balancing moves only shards that are running nothing but batches and resumable transfers. If a job is stuck on a
// server that only another node can reach, groups and syncs may be interrupted too.
//
// # Failures
//
//   - If a transfer's actor panics, its slot is freed and it restarts from its record with backoff. After six panics,
//     each within an hour of the last, it is quarantined until a user retries it. Other transfers are unaffected.
//   - An entity that panics six times without becoming idle is quarantined until its shard is reloaded.
//   - If a shard's actor panics, the node stops, and the next owner loads the shard from its records.
//   - A record that cannot be decoded or decrypted is skipped, and its transfer is shown as failed. It is read again on
//     each request, when the keys change, and every 5 minutes.
//   - Another node may have created a transfer that the shard does not know, so it reads the record before reporting "not found".
//   - The nodes of the commands on a data folder all load all shards. They learn of each other's writes; see changes.go.
//   - After a state store rollback, a record may contradict its index entry. The shard compares the two on reads and
//     5 s after each run, and reloads the transfer from the record if they differ.
//
// # Invariants
//
//   - A record has at most one actor on this node, and a shard restarts only after its old actor has stopped.
//   - All in-memory state can be rebuilt from the records. A response never confirms a change before it is persisted.
//   - Each request gets exactly one response, even if its actor or shard stops first.
//   - Index entries are immutable, because other goroutines read them.
//   - No actor blocks on the state store. Reads and writes run in goroutines, which send their results as messages.
//
// # Where to start reading
//
// For the shard, start with actor.go, which lists the files for each message family. For the registry, read
// registry.go, migration.go and registry_shards.go. The other registry files serve list requests.
package shardactor
