// Package history records a chaos run as a list of events. The harness runs the test servers, store
// proxy, webhook receivers, clients and fault injectors in one process, so all events share a clock.
// Package check verifies the result.
package history

import (
	"strings"
	"time"
)

// Event is one thing that happened, a line of a history. Exactly one of the
// pointers is set.
type Event struct {
	// At is when the event began and End is when its outcome was known, both relative to the start
	// of the run. End is 0 if it equals At or the outcome was never known.
	At  time.Duration `json:"at"`
	End time.Duration `json:"end,omitempty"`
	// Node is the node that acted or was affected, "" for the harness. Life numbers the processes
	// that ran under that name, from 1; 0 means unknown.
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
	// Waste is how many parts one transfer may fetch again per fault. Memory is the maximum resident
	// memory of a node, in bytes.
	Waste  float64 `json:"waste"`
	Memory int64   `json:"memory"`
	// Drained is how many bytes the connections of a transfer may read only so that they can be used again.
	Drained int64 `json:"drained,omitempty"`
	// Serialized is the transfer group whose members run one at a time.
	Serialized string `json:"serialized"`
	// OriginConnections and OriginRate, per second, are the stated limits of the origin. Both or neither are 0.
	OriginConnections int `json:"originConnections,omitempty"`
	OriginRate        int `json:"originRate,omitempty"`
	// Simulated is set in virtual time. Each request for a result then comes from the node of its event. Otherwise
	// that is the node that has created the transfer or sync, whose endpoint all later owners use.
	Simulated bool `json:"simulated,omitempty"`
}

// Fault is a fault that a nemesis injected. It lasts from the At to the End of its event. The event
// is written when the fault is over.
type Fault struct {
	// Kind is the kind of the fault, such as "kill", "stop", "cut" or "store.unavailable". The
	// kinds that checks treat specially have constants, such as FaultKill.
	Kind string `json:"kind"`
	// Nodes are the affected nodes; empty for a fault of a server.
	Nodes []string `json:"nodes,omitempty"`
	// Detail is a human-readable description.
	Detail string `json:"detail,omitempty"`
	// Affected are the transfers that may have lost parts in flight.
	Affected []string `json:"struck,omitempty"`
	// Graceful marks a fault that must not lose anything, such as a drain or a planned restart.
	Graceful bool `json:"graceful,omitempty"`
	// Afresh means that the affected transfers restart at byte 0, because their uploads are gone.
	Afresh bool `json:"afresh,omitempty"`
	// Permanent marks a fault that lasts until all work must have ended.
	Permanent bool `json:"permanent,omitempty"`
	// Everywhere marks a fault that all nodes have for a long time.
	Everywhere bool `json:"everywhere,omitempty"`
}

// The kinds of faults that checks know. A kind may have a subkind after a dot: "kill.all" is a
// "kill".
const (
	// FaultKill ends a process without warning.
	FaultKill = "kill"
	// FaultMachine makes a machine disappear, so that connections to its address are not even
	// refused.
	FaultMachine = "kill.machine"
	// FaultRestart stops a node gracefully and starts it again.
	FaultRestart = "restart"
	// FaultRollback undoes the writes to the state store since the fault began. FaultRestore does so while no node runs.
	FaultRollback = "rollback"
	FaultRestore  = "rollback.stopped"
	// FaultNoShare makes a node find an empty folder at its file root.
	FaultNoShare = "broken.share"
	// FaultNoRoute drops the traffic between a node and the servers of its work.
	FaultNoRoute = "broken.route"
	// FaultSlow makes the link of a node to the origin slow.
	FaultSlow = "link.slow"
	// FaultStraggler is FaultSlow in a phase without other faults, in which all work can move.
	FaultStraggler = "link.slow.alone"
)

// Is reports whether the fault has the given kind or a subkind of it.
func (f *Fault) Is(kind string) bool {
	return f.Kind == kind || strings.HasPrefix(f.Kind, kind+".")
}

// Day is an ordinary day. Unlike a [Fault], it excuses nothing.
type Day struct {
	Kind string `json:"kind"`
	// Harm describes what the harness has seen go wrong.
	Harm []string `json:"harm,omitempty"`
}

// The steps in the life of a process.
const (
	StepStart = "start"
	StepReady = "ready"
	StepEnd   = "end"
)

// Process is a step in the life of a node.
type Process struct {
	// Step is StepStart, StepReady or StepEnd.
	Step string `json:"step"`
	// Code is the exit code, or -1 if a signal ended the process. Wanted is set if the harness
	// ended the process.
	Code   int  `json:"code,omitempty"`
	Wanted bool `json:"wanted,omitempty"`
}

// Call is a call of the API, or a command.
type Call struct {
	// Op is "create", "get", "list", "cancel", "pause", "resume", "retry", "delete",
	// "completion.create", "completion.enable", "completion.retry", "sync.run", "drain".
	Op string `json:"op"`
	ID string `json:"id,omitempty"`
	// Outcome is OK, Refused if the response shows that the call had no effect, or Unknown.
	Outcome Outcome `json:"outcome"`
	// Code is the stable code of an error.
	Code string `json:"code,omitempty"`
	// Status is the transfer's status in the response.
	Status string `json:"status,omitempty"`
	// Group is the transfer group of a created transfer. Size is the content size at the origin, or
	// -1 for a transfer that must fail.
	Group string `json:"group,omitempty"`
	Size  int64  `json:"size,omitempty"`
	// PartSize is that of a created transfer, in bytes.
	PartSize int64 `json:"partSize,omitempty"`
	// Expect is the error code of a transfer that must fail, "" for any code.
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

// The outcomes.
const (
	OK      Outcome = "ok"
	Refused Outcome = "refused"
	Unknown Outcome = "unknown"
)

// Store is a request to the store, as the proxy in front of it saw it.
type Store struct {
	// Op is "get", "head", "put", "delete", "list", "upload.create", "upload.part",
	// "upload.complete", "upload.abort", "upload.list".
	Op  string `json:"op"`
	Key string `json:"key"`
	// Record is set if Key belongs to the state store rather than to a result.
	Record      bool   `json:"record,omitempty"`
	Upload      string `json:"upload,omitempty"`
	Part        int    `json:"part,omitempty"`
	IfMatch     string `json:"ifMatch,omitempty"`
	IfNoneMatch string `json:"ifNoneMatch,omitempty"`
	// IfSource is the condition on the source of a server-side copy.
	IfSource string `json:"ifSource,omitempty"`
	ETag     string `json:"etag,omitempty"`
	Size     int64  `json:"size,omitempty"`
	// Status is the store's response status, 0 if the request did not reach the store. Told is the
	// status that the node received, 0 if it got no response.
	Status int `json:"status,omitempty"`
	Told   int `json:"told,omitempty"`
	// Fault is the fault that the proxy injected, "" for none.
	Fault string `json:"fault,omitempty"`
	// The following fields describe the record in the body. Phase is that of a transfer, sync or batch,
	// and Released is set if the owner releases the record.
	Epoch       uint64 `json:"epoch,omitempty"`
	Owner       string `json:"owner,omitempty"`
	Incarnation string `json:"incarnation,omitempty"`
	Phase       string `json:"phase,omitempty"`
	Released    bool   `json:"released,omitempty"`
	// Run names the sync and the run of a batch.
	Run string `json:"run,omitempty"`
	// Revoked is set for a lease that another node has revoked. PortRefused means that the port of the
	// lease's node has refused connections.
	Revoked     bool `json:"revoked,omitempty"`
	PortRefused bool `json:"portRefused,omitempty"`
	// Owners are the incarnations that have shards in the table of owners.
	Owners []string `json:"owners,omitempty"`
	// Shards has the shards of each node in that table.
	Shards map[string][]int `json:"shards,omitempty"`
}

// The phases of a batch.
const (
	BatchCopying  = "COPYING"
	BatchDeleting = "DELETING"
	BatchEnded    = "ENDED"
)

// SyncRemoving is the phase of a sync that has recorded its copies and not yet removed all their sources.
const SyncRemoving = "REMOVE"

// The keys of the table of owners and of the leases. A lease has the name of its node after the prefix.
const (
	OwnersKey   = "owners"
	LeasePrefix = "nodes/"
)

// Executed reports whether the store has carried out the request.
func (s *Store) Executed() bool { return s.Status/100 == 2 }

// Serve is a response of an origin.
type Serve struct {
	ID         string `json:"id"`
	Generation int    `json:"generation"`
	Offset     int64  `json:"offset"`
	// Bytes is the number of bytes sent.
	Bytes  int64 `json:"bytes"`
	Status int   `json:"status"`
	// Fault is the fault that the origin injected, "" for none.
	Fault string `json:"fault,omitempty"`
}

// Delivery is a webhook as its receiver saw it.
type Delivery struct {
	// Group is the completion group or the sync that is reported. Run is the number of a sync's run.
	Group   string `json:"group"`
	Run     int    `json:"run,omitempty"`
	Webhook string `json:"webhook"`
	Attempt int    `json:"attempt"`
	// Finished is the end of the run, as the event states it.
	Finished string `json:"finished,omitempty"`
	// Reply is "taken", "refused" or "dropped" (accepted without a response).
	Reply string `json:"reply"`
	// Wrong describes a defect of the delivery, "" for none.
	Wrong string `json:"wrong,omitempty"`
	// Members are the member states that the webhook reports.
	Members map[string]string `json:"members,omitempty"`
	// Missing lists the members that the webhook reports without a record.
	Missing []string `json:"missing,omitempty"`
	// Files are the arrivals that an event of the inbox names. Part counts the events of its run.
	Files []File `json:"files,omitempty"`
	Part  int    `json:"part,omitempty"`
}

// Look is an observation of a destination by a reader of results.
type Look struct {
	ID string `json:"id"`
	// There is set if the destination exists. Size, Generation and Wrong then describe it.
	There      bool   `json:"there"`
	Size       int64  `json:"size,omitempty"`
	Generation int    `json:"generation,omitempty"`
	Wrong      string `json:"wrong,omitempty"`
	// Final is the last look at the end of the run, which reads every byte.
	Final bool `json:"final,omitempty"`
}

// Sweep is a search of the file root after all work has ended.
type Sweep struct {
	// Leftovers are the paths of temporary files that no transfer needs.
	Leftovers []string `json:"leftovers,omitempty"`
}

// Sample is the resource usage of a node's process at one moment.
type Sample struct {
	// Resident is in bytes.
	Resident int64 `json:"resident"`
}

// Transfer is what the API shows of a transfer.
type Transfer struct {
	ID         string `json:"id"`
	Status     string `json:"status"`
	Owner      string `json:"owner,omitempty"`
	Epoch      uint64 `json:"epoch,omitempty"`
	Generation uint64 `json:"generation,omitempty"`
	Done       int64  `json:"done,omitempty"`
	Code       string `json:"code,omitempty"`
	// Held is set if the transfer waits for its user to start or resume it.
	Held bool `json:"held,omitempty"`
	// Final marks the last observation, at the end of the run.
	Final bool `json:"final,omitempty"`
}

// Group is what the API shows of a completion group.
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
	// AllSucceeded is set for a group with that policy. The load retries such a group, and records the
	// retries under the same ID.
	AllSucceeded  bool `json:"allSucceeded,omitempty"`
	RetryRejected bool `json:"retryRejected,omitempty"`
	// Expired is set if the group or its task expired before the load saw the outcome.
	Expired bool `json:"expired,omitempty"`
}

// Finding is an observation of the harness that fits no other kind of event, such as a log line.
type Finding struct {
	Text string `json:"text"`
	// Wrong is set if the finding violates a promise.
	Wrong bool `json:"wrong,omitempty"`
}

// ReplicaRest is the last part of a [FaultRollback], in which the new replica keeps up with the store. Without
// that time, no write would last.
const ReplicaRest = 2 * time.Second
