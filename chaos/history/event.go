// Package history records a chaos run as a list of events. The harness runs the test servers, store
// proxy, webhook receivers, clients and fault injectors in one process, so all events share a clock.
// Package check verifies the result.
package history

import (
	"strings"
	"time"
)

// Event is one entry in a history. Exactly one of its pointer fields is set.
type Event struct {
	// At is when the event began and End is when its outcome was known, both relative to the start
	// of the run. End is 0 if it equals At or the outcome was never known.
	At  time.Duration `json:"at"`
	End time.Duration `json:"end,omitempty"`
	// Node is the node that acted or was affected, or "" for the harness. Life identifies the node's process, starting
	// at 1 and increasing with each restart; 0 means unknown.
	Node string `json:"node,omitempty"`
	Life int    `json:"life,omitempty"`

	Run      *Run      `json:"run,omitempty"`
	Fault    *Fault    `json:"fault,omitempty"`
	Day      *Day      `json:"day,omitempty"`
	Process  *Process  `json:"process,omitempty"`
	Call     *Call     `json:"call,omitempty"`
	Store    *Store    `json:"store,omitempty"`
	Serve    *Serve    `json:"serve,omitempty"`
	Delivery *Delivery `json:"delivery,omitempty"`
	Look     *Look     `json:"look,omitempty"`
	Sweep    *Sweep    `json:"sweep,omitempty"`
	Sample   *Sample   `json:"sample,omitempty"`
	Transfer *Transfer `json:"transfer,omitempty"`
	Group    *Group    `json:"group,omitempty"`
	Finding  *Finding  `json:"finding,omitempty"`
	Change   *Change   `json:"change,omitempty"`
	Sync     *Sync     `json:"sync,omitempty"`
	Advance  *Advance  `json:"advance,omitempty"`
	Access   *Access   `json:"access,omitempty"`
	Write    *Write    `json:"write,omitempty"`
	Inbox    *Inbox    `json:"inbox,omitempty"`
}

// Run is the first event. It holds the parameters needed to repeat the run.
type Run struct {
	Scenario string `json:"scenario"`
	Seed     uint64 `json:"seed"`
	Nodes    int    `json:"nodes"`
	Store    string `json:"store"`
	// Waste is the number of parts that a transfer is allowed to download again after each fault. Memory is the limit
	// on a node's resident memory, in bytes.
	Waste  float64 `json:"waste"`
	Memory int64   `json:"memory"`
	// Drained is the number of extra bytes that a transfer is allowed to download because it drains unwanted responses
	// in order to reuse their connections.
	Drained int64 `json:"drained,omitempty"`
	// Serialized is the transfer group whose members run one at a time.
	Serialized string `json:"serialized"`
	// OriginConnections and OriginRate (requests per second) are the configured limits for the origin. Either both are
	// set or both are 0.
	OriginConnections int `json:"originConnections,omitempty"`
	OriginRate        int `json:"originRate,omitempty"`
	// Simulated is set if the run uses virtual time. It affects how requests to a destination are attributed. In a
	// simulation, Event.Node is the node that sent the request. With real processes, it is the node that created the
	// transfer or sync, because later owners keep using that node's endpoint.
	Simulated bool `json:"simulated,omitempty"`
}

// Fault is an injected fault. It lasts from its event's At to its End, and is recorded when it is over.
type Fault struct {
	// Kind is the type of fault, such as "kill", "stop", "cut" or "store.unavailable". There are constants, such as
	// FaultKill, for the kinds that checks treat specially.
	Kind string `json:"kind"`
	// Nodes lists the affected nodes. It is empty if the fault affects a server instead.
	Nodes []string `json:"nodes,omitempty"`
	// Detail is a human-readable description.
	Detail string `json:"detail,omitempty"`
	// Affected lists the transfers that may have lost in-flight parts.
	Affected []string `json:"struck,omitempty"`
	// Graceful marks a fault that must not lose anything, such as a drain or a planned restart.
	Graceful bool `json:"graceful,omitempty"`
	// Afresh is set if the affected transfers restart at byte 0 because their uploads are gone.
	Afresh bool `json:"afresh,omitempty"`
	// Permanent marks a fault that is not repaired before the deadline for all jobs to finish.
	Permanent bool `json:"permanent,omitempty"`
	// Everywhere marks a long-lasting fault that affects all nodes.
	Everywhere bool `json:"everywhere,omitempty"`
}

// Fault kinds that the checks treat specially. A kind may have a subkind after a dot: "kill.all" is a "kill".
const (
	// FaultKill kills a process without warning.
	FaultKill = "kill"
	// FaultMachine takes a machine offline, so that connections to it time out instead of being refused.
	FaultMachine = "kill.machine"
	// FaultRestart stops a node gracefully and starts it again.
	FaultRestart = "restart"
	// FaultRollback reverts all writes made to the state store since the fault began. FaultRestore does the same while
	// all nodes are stopped.
	FaultRollback = "rollback"
	FaultRestore  = "rollback.stopped"
	// FaultNoShare replaces a node's file root with an empty folder, as if the share were unmounted.
	FaultNoShare = "broken.share"
	// FaultNoRoute drops the traffic between a node and the servers that its jobs use.
	FaultNoRoute = "broken.route"
	// FaultSlow throttles the network link between a node and the origin.
	FaultSlow = "link.slow"
	// FaultStraggler is like FaultSlow, but is injected when no other fault is active and all transfers are able to
	// migrate.
	FaultStraggler = "link.slow.alone"
)

// Is reports whether the fault has the given kind or a subkind of it.
func (f *Fault) Is(kind string) bool {
	return f.Kind == kind || strings.HasPrefix(f.Kind, kind+".")
}

// Day records a routine operational event, such as a certificate renewal. Unlike a [Fault], it does not relax any
// guarantee.
type Day struct {
	Kind string `json:"kind"`
	// Harm lists the problems that the harness observed.
	Harm []string `json:"harm,omitempty"`
}

// Process lifecycle steps.
const (
	StepStart = "start"
	StepReady = "ready"
	StepEnd   = "end"
)

// Process is a lifecycle event of a node's process.
type Process struct {
	// Step is StepStart, StepReady or StepEnd.
	Step string `json:"step"`
	// Code is the exit code, or -1 if the process was killed by a signal. Wanted is set if the harness stopped the
	// process.
	Code   int  `json:"code,omitempty"`
	Wanted bool `json:"wanted,omitempty"`
}

// Call is an API call or a command.
type Call struct {
	// Op is "create", "get", "list", "cancel", "pause", "resume", "retry", "delete",
	// "completion.create", "completion.enable", "completion.retry", "sync.run", "drain".
	Op string `json:"op"`
	ID string `json:"id,omitempty"`
	// Outcome is OK, Refused if the response shows that the call had no effect, or Unknown.
	Outcome Outcome `json:"outcome"`
	// Code is the stable error code, if the call failed.
	Code string `json:"code,omitempty"`
	// Status is the transfer's status in the response.
	Status string `json:"status,omitempty"`
	// Group is the transfer group of a created transfer. Size is the content size at the origin, or
	// -1 for a transfer that must fail.
	Group string `json:"group,omitempty"`
	Size  int64  `json:"size,omitempty"`
	// PartSize is the part size of a created transfer, in bytes.
	PartSize int64 `json:"partSize,omitempty"`
	// Expect is the expected error code for a transfer that must fail, or "" to accept any code.
	Expect string `json:"expect,omitempty"`
	// Whole is set if the origin does not support ranges, so that each interruption restarts the
	// download.
	Whole bool `json:"whole,omitempty"`
	// ToFile is set if the destination is in the file root.
	ToFile bool `json:"toFile,omitempty"`
	// Retention is set if the record of a created transfer may expire during the run.
	Retention time.Duration `json:"retention,omitempty"`
}

// Outcome is the known result of a call.
type Outcome string

// Call outcomes.
const (
	OK      Outcome = "ok"
	Refused Outcome = "refused"
	Unknown Outcome = "unknown"
)

// Store is a store request as recorded by the proxy.
type Store struct {
	// Op is "get", "head", "put", "delete", "list", "upload.create", "upload.part",
	// "upload.complete", "upload.abort", "upload.list".
	Op  string `json:"op"`
	Key string `json:"key"`
	// Record is set if Key belongs to the state store rather than to a transferred file.
	Record      bool   `json:"record,omitempty"`
	Upload      string `json:"upload,omitempty"`
	Part        int    `json:"part,omitempty"`
	IfMatch     string `json:"ifMatch,omitempty"`
	IfNoneMatch string `json:"ifNoneMatch,omitempty"`
	// IfSource is the condition on the source of a server-side copy.
	IfSource string `json:"ifSource,omitempty"`
	ETag     string `json:"etag,omitempty"`
	Size     int64  `json:"size,omitempty"`
	// Status is the HTTP status returned by the store, or 0 if the request did not reach it. Told is the status that
	// the proxy returned to the node, or 0 if there was no response.
	Status int `json:"status,omitempty"`
	Told   int `json:"told,omitempty"`
	// Fault is the fault injected by the proxy, if any.
	Fault string `json:"fault,omitempty"`
	// The following fields describe the record in the request body. Phase is the phase of a transfer, sync or batch,
	// and Released is set if the owner is releasing the record.
	Epoch       uint64 `json:"epoch,omitempty"`
	Owner       string `json:"owner,omitempty"`
	Incarnation string `json:"incarnation,omitempty"`
	Phase       string `json:"phase,omitempty"`
	Released    bool   `json:"released,omitempty"`
	// Run identifies the sync and run that a batch belongs to.
	Run string `json:"run,omitempty"`
	// Revoked is set if another node revoked the lease. PortRefused is set if the lease holder's port refused
	// connections.
	Revoked     bool `json:"revoked,omitempty"`
	PortRefused bool `json:"portRefused,omitempty"`
	// Owners lists the incarnations that own shards in the ownership table.
	Owners []string `json:"owners,omitempty"`
	// Shards maps each node in the ownership table to its shards.
	Shards map[string][]int `json:"shards,omitempty"`
}

// The phases of a batch.
const (
	BatchCopying  = "COPYING"
	BatchDeleting = "DELETING"
	BatchEnded    = "ENDED"
)

// SyncRemoving is the phase in which a sync has recorded its copies but not yet removed all source files.
const SyncRemoving = "REMOVE"

// Store keys for the ownership table and the leases. A lease's key is LeasePrefix followed by the node name.
const (
	OwnersKey   = "owners"
	LeasePrefix = "nodes/"
)

// Executed reports whether the request was executed by the store.
func (s *Store) Executed() bool { return s.Status/100 == 2 }

// Serve is a response sent by an origin.
type Serve struct {
	ID         string `json:"id"`
	Generation int    `json:"generation"`
	Offset     int64  `json:"offset"`
	// Bytes is the number of bytes sent.
	Bytes  int64 `json:"bytes"`
	Status int   `json:"status"`
	// Fault is the fault injected by the origin server, if any.
	Fault string `json:"fault,omitempty"`
}

// Delivery is a webhook request as recorded by the receiver.
type Delivery struct {
	// Group is the completion group or sync that the webhook is about. For a sync, Run is the run number.
	Group   string `json:"group"`
	Run     int    `json:"run,omitempty"`
	Webhook string `json:"webhook"`
	Attempt int    `json:"attempt"`
	// Finished is the run's finish time from the webhook payload.
	Finished string `json:"finished,omitempty"`
	// Reply is "taken", "refused" or "dropped" (accepted without a response).
	Reply string `json:"reply"`
	// Wrong describes what was wrong with the delivery, if anything.
	Wrong string `json:"wrong,omitempty"`
	// Members are the member states that the webhook reports.
	Members map[string]string `json:"members,omitempty"`
	// Missing lists the members that, according to the webhook, have no record.
	Missing []string `json:"missing,omitempty"`
	// Files lists the delivered files in an inbox event. Part is the event's sequence number within its run.
	Files []File `json:"files,omitempty"`
	Part  int    `json:"part,omitempty"`
}

// Look is an observation of a transfer's destination.
type Look struct {
	ID string `json:"id"`
	// There is set if the destination exists. Size, Generation and Wrong are valid only in that case.
	There      bool   `json:"there"`
	Size       int64  `json:"size,omitempty"`
	Generation int    `json:"generation,omitempty"`
	Wrong      string `json:"wrong,omitempty"`
	// Final marks the last observation at the end of the run, which reads every byte.
	Final bool `json:"final,omitempty"`
}

// Sweep is the result of scanning the file root for leftover temporary files after all jobs have finished.
type Sweep struct {
	// Leftovers are the paths of temporary files that no transfer needs.
	Leftovers []string `json:"leftovers,omitempty"`
}

// Sample is the resource usage of a node's process at one moment.
type Sample struct {
	// Resident is the resident set size in bytes.
	Resident int64 `json:"resident"`
}

// Transfer is a transfer's state as reported by the API.
type Transfer struct {
	ID         string `json:"id"`
	Status     string `json:"status"`
	Owner      string `json:"owner,omitempty"`
	Epoch      uint64 `json:"epoch,omitempty"`
	Generation uint64 `json:"generation,omitempty"`
	Done       int64  `json:"done,omitempty"`
	Code       string `json:"code,omitempty"`
	// Held is set if the transfer is waiting for the user to start or resume it.
	Held bool `json:"held,omitempty"`
	// Final marks the last observation, at the end of the run.
	Final bool `json:"final,omitempty"`
}

// Group is a completion group's state as reported by the API.
type Group struct {
	ID      string   `json:"id"`
	Status  string   `json:"status"`
	Members []string `json:"members,omitempty"`
	Task    string   `json:"task,omitempty"`
	// TaskStatus is the status of the group's task, and Attempts is the task's number of attempts.
	TaskStatus string `json:"taskStatus,omitempty"`
	Attempts   int    `json:"attempts,omitempty"`
	Final      bool   `json:"final,omitempty"`
	// Code is the error code of a failed group.
	Code string `json:"code,omitempty"`
	// AllSucceeded is set if the group has the all-succeeded policy. The load generator retries such a group and
	// records the retries under the same ID.
	AllSucceeded  bool `json:"allSucceeded,omitempty"`
	RetryRejected bool `json:"retryRejected,omitempty"`
	// Expired is set if the group or its task expired before the load generator saw the outcome.
	Expired bool `json:"expired,omitempty"`
}

// Finding is a miscellaneous observation made by the harness, such as a log line.
type Finding struct {
	Text string `json:"text"`
	// Wrong is set if the finding violates a guarantee.
	Wrong bool `json:"wrong,omitempty"`
}

// ReplicaRest is how long the state store's replica stays up to date after a [FaultRollback] before it may lag again.
// Without this pause, back-to-back rollbacks could undo every write.
const ReplicaRest = 2 * time.Second
