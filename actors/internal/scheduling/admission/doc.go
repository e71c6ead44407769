// Package admission decides which jobs of a node may run, with how many connections, and which should run on another
// node.
//
// A job is a transfer or a batch of a sync. A node may have a million jobs, but can move the bytes of only a few at a
// time, and each host accepts only so many connections from all nodes together. A slot is the permission to move bytes,
// and a node has [Config.Slots] of them. One actor ([NewSlots]) owns the scheduler, which hands out slots and
// connections. The actor neither starts nor stops a job: it sends a message to the actor that has asked.
//
// # The life of a job
//
//  1. A [Request] names the job, its host and its priority. The job is delayed until [Request.NotBefore], and then
//     queued.
//  2. While the node has room, the scheduler takes the next queued job. It first chooses the namespace that has the
//     fewest running jobs for its weight, and skips those that have reached their quota of running jobs. Within the
//     namespace, jobs of high priority come first. Then comes the transfer group with the fewest running jobs, within
//     it the host with the fewest, and within that the earliest [Request.Rank]. Once high priority has half of a
//     namespace's slots, a group without a running job gets a slot for a job of default priority.
//  3. That job may be unable to start. If its shard is moving to another node, it is held. If its host has asked for a
//     pause, it is delayed until the end of the pause. If its host has no free connection, it is blocked until one is
//     free. If its command has reached a limit of its own ([Config.SlotsOf]), it is parked. In each case the scheduler
//     continues with the next job, so a full host or command does not hold up the others.
//  4. Otherwise the job gets [Granted], and runs. It reports its [Progress] once its host has responded.
//  5. The running jobs of a host divide its connections: namespaces by weight, and the jobs of a namespace equally.
//     When another job needs a connection, a job gets [ConnectionsChanged] with a lower number. Its connections go to
//     others only after it has responded with [ConnectionsClosed].
//  6. [Release] removes the job, and frees its slot and its connections.
//
// A pause comes from a response with Retry-After ([HostBusy]). It holds the jobs with the same credentials, or all jobs
// of the host if the status was 503. It does not stop running jobs; their requests wait at the gate (package hostgate).
//
// # Jobs without a slot
//
// A job that only waits for its host should not keep a slot from others. A job without a response after 3 s is called
// silent. It gives up its slot, and takes one again at its first response, even if none is free. Once as many jobs run
// as there are slots, a host starts no further job while four of its jobs have no response.
//
// A node with [Config.Elastic] has two more rules. Transfers that are expected to be small may run without a slot, and
// are called light. Each small transfer that took at least 20 ms allows one more light job, up to 384, and each large
// one allows two fewer. Each small file also allows its host one more job without a response. A transfer with a slot
// becomes light if it has no response after 0.5 s. A transfer is large if it has 1 MiB, or is unfinished 2 s after its
// response; it then takes a slot. Also, a host without a running job gets a slot although none is free, unless each
// slot already has a different host.
//
// # Preemption
//
// Five times per second the scheduler looks for jobs to send [Preempt]. Such a job releases its slot and requests one
// again. A transfer is chosen only if it can resume, and a batch only if it has finished a file and so can estimate its
// remaining time. A batch loses the small files that it has in flight, and copies them again. The job must also need at
// least another second, and one of these cases must apply:
//
//   - A job of high priority has waited for 1 s. It displaces a job of low priority in its own namespace, and no other
//     job.
//   - A namespace has had less than its share for 30 s. It displaces a job of the namespace that most exceeds its
//     share.
//   - An elastic node runs more large transfers than it has slots.
//   - On any other node, a host has waited 5 s for its first slot, while another host has several for the same
//     namespace, group and priority.
//
// The job with the lowest priority is chosen first, and among equals usually the one that has started last.
//
// # Leases
//
// A hash of each host selects one node as its coordinator. Each node sends the coordinator a demand, which says how
// many jobs the node has for the host and what it holds. The coordinator responds with a lease: the node's part of the
// connections and of the request rate, valid for 4 s and renewed every second. The node applies its lease both to the
// jobs that it starts and to its gate. It asks before the first job of a host starts, and returns the lease when
// nothing needs it. The coordinator passes connections on only after their holder has confirmed that it has fewer. It
// also passes pauses and learned limits on. The quota of a namespace is leased in the same way.
//
// A limit is "stated" if it comes from a setting. Without one, all nodes together open 32 connections to a server, and
// each node opens up to 256 to a bucket. A node opens fewer if its memory or its limit on open files requires that.
//
// # Failures
//
// Nothing in the scheduler or the coordinator is stored. When a node loses its right to work, [Reset] removes all jobs.
// After that, or after a crash, the shards request slots again, and the scheduler learns of pauses anew.
//
//   - A node whose coordinator does not respond keeps its lease until it expires, and without a lease it waits 1 s. It
//     then uses an equal part of a default limit. Of a stated limit it uses no more than its last lease, which is
//     nothing if it had none, and no more than its reserve. The reserve is an equal part, rounded down, which the
//     coordinator keeps free for an unreachable node. After 8 s the node uses its whole reserve.
//   - If a node dies, its leases expire, or end as soon as the cluster knows that the node is gone.
//   - A new coordinator does not know the earlier leases. Every coordinator, new or not, therefore gives no node more
//     than an equal part for 4 s after the first demand for a host. Of a stated limit a new one gives no node more than
//     that node has, until all nodes have reported or 5 s have passed.
//
// # Circuit breakers
//
// Jobs report each [Attempt], and a circuit breaker decides from these reports whether a host is down:
//
//	         12 failures in a row          no response for minutes
//	closed ------------------------> open -------------------------> abandoned
//	   ^                              |                                  |
//	   +---------- success -----------+----------------------------------+
//
// An open breaker lets single jobs run as probes, at growing intervals. A response about one file, such as status 404
// or 500, is a success. Only a node with [Config.AbandonsHosts] abandons hosts. It may abandon a host that never
// responded even before its breaker opens. Each download of an abandoned host fails once it has had one attempt.
//
// Long-retry jobs use their own instance of the breaker, so that a command does not inherit an outage that is days old.
// Whether one file of a long-retry list is [Broken] is a separate decision; see broken.go.
//
// # Invariants
//
//   - A job either runs, or is in exactly one of five places: delayed, waiting for a slot, blocked, held, or parked.
//   - No job starts beyond the quota of its namespace, or without a free connection to its host. A lower limit takes
//     effect as jobs close connections or end.
//   - The counters of the node, of each host and of each namespace follow from the jobs. Tests check that with
//     recount.go.
//   - Only the actor's goroutine uses the scheduler and the coordinator.
//
// # Reading order
//
// Read slots.go for the messages, then scheduler.go and host.go, and queue.go and queue_groups.go for the order of
// jobs. scheduler_shares.go divides connections, scheduler_running.go and scheduler_light.go have the jobs without a
// slot, and scheduler_preempt.go has preemption. For leases, read renew.go, scheduler_leases.go and policy.go on the
// side of the node, and then coordinator.go and hostlimit.go. For circuit breakers, read breaker.go,
// scheduler_breakers.go and the scenarios in testdata. Three parts stand alone. balance.go reports the node's load, and
// gives shards to nodes with more capacity. [Memory] shares buffers among jobs. [Links], in the files bandwidth_*.go,
// counts and delays the bytes on the node's network links; package transfer/link decides whether a transfer may use a
// link.
//
// docs/adr/host-leases.md, docs/adr/placement.md and docs/adr/breakers.md have the reasons for this design.
package admission
