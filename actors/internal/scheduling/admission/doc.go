// Package admission decides which jobs may run on a node, how many connections each may use, and which jobs should move to
// another node.
//
// A job is a transfer or a sync batch. A node may have a million jobs but can transfer data for only a few at a time, and
// each host accepts a limited number of connections from the whole cluster. A slot is a permit to transfer data; a node has
// [Config.Slots] of them. A single actor ([NewSlots]) owns the scheduler, which allocates slots and connections. The actor
// does not start or stop jobs itself: it sends messages to the actor that requested the slot.
//
// # Job lifecycle
//
//  1. A [Request] specifies the job, its host and its priority. The job is delayed until [Request.NotBefore] and then
//     queued.
//  2. While the node has capacity, the scheduler takes the next queued job. It picks the namespace with the fewest running
//     jobs relative to its weight, skipping namespaces that have reached their quota. Within a namespace, high-priority
//     jobs go first. It then picks the transfer group with the fewest running jobs, the host with the fewest running jobs
//     in that group, and finally the job with the earliest [Request.Rank]. Once high-priority jobs hold half of a
//     namespace's slots, a group with no running jobs gets a slot for a default-priority job.
//  3. The job may have to wait further: for its shard to finish moving to another node, for a pause requested by its host
//     to expire, for a free connection to its host, or for its command to drop below its own limit ([Config.MaxFiles]). In
//     each case the scheduler moves on to the next job, so a saturated host does not block the others.
//  4. Otherwise the job receives [Granted] and runs. It reports [Progress] once its host has responded.
//  5. Running jobs share their host's connections: by weight among namespaces, and equally within a namespace. When another
//     job needs a connection, a running job receives [ConnectionsChanged] with a lower limit. Its connections are
//     reassigned only after it replies with [ConnectionsClosed].
//  6. [Release] removes the job and frees its slot and connections.
//
// A response with Retry-After ([HostBusy]) pauses the jobs that use the same credentials, or all jobs for the host if the
// status was 503. Running jobs are not stopped; their requests wait in the host limiter (package hostgate).
//
// # Jobs without a slot
//
// A job that is only waiting for its host should not occupy a slot. After 3 s without a response, a job gives up its slot.
// It takes a slot again on its first response, even if none is free. Once there are as many running jobs as slots, no new
// job starts for a host that already has four jobs awaiting a response.
//
// [Config.Elastic] adds two rules. First, transfers that are expected to be small may run slotless. Each small transfer
// that took at least 20 ms raises the limit on slotless jobs by one, up to 384, and each large transfer lowers it by two.
// Each small file also lets its host have one more job awaiting a response. A transfer with a slot becomes slotless after
// 0.5 s without a response. A transfer counts as large, and takes a slot, if it is at least 1 MiB or is still running 2 s
// after the response. Second, a host with no running jobs gets a slot even if none is free, unless every slot is already
// used by a different host.
//
// # Preemption
//
// Five times per second, the scheduler looks for jobs to [Preempt]. A preempted job releases its slot and requests a new
// one. A transfer can be preempted only if it is resumable, and a batch only after it has finished a file and can estimate
// its remaining time. A preempted batch copies its in-flight small files again. In addition, the job must have at least one
// second left, and one of the following must be true:
//
//   - A high-priority job has been waiting for 1 s. It can preempt only a low-priority job in its own namespace.
//   - A namespace has been below its share for 30 s. It preempts a job in the namespace that is furthest over its share.
//   - An elastic node is running more large transfers than it has slots.
//   - On a non-elastic node, a host has been waiting 5 s for its first slot while another host holds several slots for the
//     same namespace, group and priority.
//
// The lowest-priority job is preempted first. Ties usually go to the most recently started job.
//
// # Leases
//
// Each host is assigned a coordinator node by hashing its name. Every node sends the coordinator a demand, which states how
// many jobs the node has for the host and what it currently holds. The coordinator replies with a lease: the node's share
// of the connections and request rate, valid for 4 s and renewed every second. The node applies the lease both to the jobs
// it starts and to its host limiter. It requests a lease before starting the first job for a host, and releases the lease
// when it is no longer needed. The coordinator reassigns connections only after their holder confirms that it has released
// them. It also forwards pauses and learned limits. Namespace quotas are leased the same way.
//
// The configuration can set limits for each host. By default, the whole cluster opens at most 32
// connections to a server, and each node at most 256 to a bucket, or fewer if memory or file descriptors are scarce.
//
// # Failures
//
// The scheduler and coordinator have no persistent state. When a node is fenced, [Reset] removes all jobs. After a reset or
// a crash, the shards request slots again and the scheduler rediscovers any pauses.
//
//   - If the coordinator does not respond, a node keeps its lease until it expires, or waits 1 s if it has none. It then
//     uses an equal share of a default limit. For a configured limit, it uses the smaller of its last lease (zero if it had
//     none) and its reserve. The reserve is an equal share, rounded down, that the coordinator sets aside for an
//     unreachable node. After 8 s, the node uses its full reserve.
//   - If a node dies, its leases expire, or are released as soon as the cluster detects that the node is gone.
//   - A new coordinator does not know about earlier leases. Every coordinator therefore limits each node to an equal share
//     for 4 s after the first demand for a host. For a configured limit, a new coordinator also grants no node more than it
//     already holds until all nodes have reported or 5 s have passed.
//
// # Circuit breakers
//
// Jobs report each [Attempt], and a circuit breaker uses these reports to decide whether a host is unreachable:
//
//	         12 failures in a row          no response for minutes
//	closed ------------------------> open -------------------------> abandoned
//	   ^                              |                                  |
//	   +---------- success -----------+----------------------------------+
//
// An open breaker lets one job at a time through as a probe, at increasing intervals. A response that concerns a single
// file, such as status 404 or 500, counts as a success. Hosts are abandoned only if [Config.AbandonsHosts] is set. A host
// that never responded may be abandoned before its breaker opens. Downloads from an abandoned host fail after one attempt.
//
// Long-retry jobs have a separate breaker, so that a new command is not affected by an outage that started days ago.
// Whether a single file in a long-retry list is [Broken] is decided separately; see broken.go.
//
// # Invariants
//
//   - A job is either running or in exactly one queue: delayed, or waiting for a slot, its host, a shard move or its
//     command.
//   - A job starts only within its namespace's quota and with a free connection to its host. A lowered limit takes effect
//     as jobs close connections or finish.
//   - The node, host and namespace counters can be recomputed from the jobs. Tests verify this with recount.go.
//   - Only the actor's goroutine accesses the scheduler and the coordinator.
//
// # Reading order
//
// Start with slots.go for the messages, then scheduler.go and host.go, then queue.go and queue_groups.go for job ordering.
// scheduler_shares.go divides connections, scheduler_running.go and scheduler_slotless.go handle jobs without a slot, and
// scheduler_preempt.go implements preemption. For leases, read renew.go, scheduler_leases.go and policy.go for the node
// side, then coordinator.go and hostlimit.go. For circuit breakers, read breaker.go, scheduler_breakers.go and the
// scenarios in testdata. Three parts are independent of the rest. balance.go reports the node's load and moves shards to
// nodes with more capacity. [Memory] shares buffers among jobs. [Links], in bandwidth_*.go, meters and throttles the node's
// network links; package transfer/link decides whether a transfer may use a link.
//
// See docs/adr/host-leases.md, docs/adr/placement.md and docs/adr/breakers.md for the design rationale.
package admission
