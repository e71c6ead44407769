// Package shardactor has the actors that run the shards of this node.
//
// A node may have very many records, few of which have anything to do, and may gain or lose them at any time. Each
// record belongs to one of 1,024 shards, by a hash of its id. A record is a transfer or an entity: a group, a task,
// a sync, a batch or a warm set. The registry, one actor for the node, starts and stops shards as package ownership
// orders, and forwards requests to them. The actor of a shard keeps a row for each of its records, and starts an
// actor only for a record that has work. The row of a transfer has an entry, the few fields by which the transfer
// is scheduled and listed. Neither the registry nor a shard decides what a transfer does; package transfer does.
//
// # Loading a shard
//
//  1. The registry lists the keys of the shard. It puts the stored summaries of ended records into the index, if they
//     match the listed versions. A shard without other records gets no actor until it is needed.
//  2. The shard reads the other records. At most 32 shards do so at a time, but those in which a dead node was running
//     transfers do not wait.
//  3. A transfer that was running is queued again, and needs a new slot. Each entity that has not ended gets an
//     actor. Work that a command without a server has left is shown as paused, until a user resumes it.
//
// Until then, the registry refuses requests for the shard as "not here", and the router repeats them. If a process
// outside the cluster still owns a record, the shard leaves it alone, and checks every second whether that has ended.
//
// # A transfer in its shard
//
//  1. The registry refuses a new transfer, or the retry of a failed one, if another unfinished transfer of this node
//     writes to the same file; see [index.DestinationKey]. It does not know the transfers of other nodes.
//  2. The shard writes the record. If the transfer names a completion group, the shard then asks the group to
//     accept it. The creator gets its response only after both. If the group refuses while the creator waits, the
//     record is deleted. If the group does not respond, the creator is told to repeat the request, and the shard keeps
//     asking. A later refusal cancels the transfer. If the group does not exist, or the transfer was being added to it
//     after its creation, the transfer only leaves the group.
//  3. The shard requests a turn from the transfer group, if there is one, and then a slot from package admission.
//     A transfer that waits for them has no actor. A request to show it is answered from its record.
//  4. A slot or a command starts the actor, which reports each change. The shard updates the entry, and tells the
//     groups. They also check their members regularly, so a lost report costs only time.
//  5. The actor reports when it is idle, with the number of the last request that it has seen. The shard stops it
//     unless a later request is on its way. Requests that arrive while it stops are held, and start a new actor.
//  6. If a paused transfer has something to do later, the shard wakes it at that time, one transfer after another.
//  7. When an ended transfer has no work left, its entry becomes its summary, and the shard drops its row.
//  8. After the retention period, the shard has the ended transfer deleted, at most 16 per second.
//     At most 32 shards do so at a time.
//
// Entities get and lose their actors in the same way, and name the time at which they must be started again.
//
// # Releasing a shard
//
// On a healthy node, a shard that is to move first waits for its running work that cannot resume, whether a drain, a
// cordon, another node or the load has asked for the move; see departure.go. A stop or an impairment ends that wait.
//
// The shard then starts nothing new. A task ends its attempt, and records that it was interrupted. Running
// transfers get a grace period to store their parts in flight: 1.5 s if the node stops or is drained, and otherwise
// 6 s. They are then recorded as released.
// When the last actor has ended, the registry reports that, and only then is the shard given to its next
// owner. If the work has not stopped after 30 s, or after 3 s on a node with a frozen mount, the shard is given up
// anyway, and the next owner continues as after a crash.
//
// A node that has lost its lease, or finds that another node owns a shard, stops that work at once and writes
// nothing. A shard is chosen to balance the load only if it runs nothing but batches and resumable transfers.
// If some of its work is stuck at a server that only another node reaches, groups and syncs may be interrupted too.
//
// # Failures
//
//   - If the actor of a transfer panics, its slot is freed, and it restarts from its record after a growing delay.
//     At the sixth panic, each within an hour of the one before, the transfer is recorded as failed in quarantine.
//     A user may retry it. Other transfers are not affected.
//   - An entity is given up at its sixth panic without an idle moment, until its shard is loaded again.
//   - If the actor of a shard panics, the node stops, and the next owner loads the shard from its records.
//   - A record that cannot be decoded or decrypted is set aside, and the rest of its shard works. Such a transfer
//     is shown as failed. An unreadable record is read again at each request, when the keys change, and every
//     5 minutes.
//   - A transfer that the shard does not know may have been created by another node. The shard therefore reads
//     the record before it responds that there is none.
//   - A store that goes back in time can make a record contradict its entry. The shard compares them when it shows
//     the transfer, and 5 s after each run. The record decides, and the transfer is loaded again.
//
// # Invariants
//
//   - A record has at most one actor on this node, and a shard is started again only after its old actor has ended.
//   - Everything in memory can be rebuilt from the records. A response never confirms an unwritten record.
//   - Each request gets one response, even if its actor or its shard stops first.
//   - An entry that the index has is never changed, only replaced, because other goroutines read it.
//   - No actor waits for the store. Reads and writes run in goroutines, whose results come back as messages.
//
// # Order of reading
//
// For a shard, read row.go and actor.go, and then follow a transfer through records.go, members.go, queue.go,
// turns.go, alarms.go, ended.go and retention.go. entities.go has the other records. For the registry, read registry.go,
// migration.go and registry_shards.go, with load.go, departure.go and stop.go for the shard's side. The failures
// are in supervision.go, unreadable.go, lookup.go and stranded.go. The other files serve lists.
package shardactor
