package transferactor

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel/trace"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/copying/spool"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/current"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// Config is the configuration shared by all of a node's transfer actors.
type Config struct {
	// Self identifies this node incarnation, and Started is its start time. Alone is set on a standalone node.
	Self    ownership.Owner
	Started time.Time
	Alone   bool
	// OnDemand keeps transfers from an earlier incarnation paused until a user resumes them.
	OnDemand bool
	// Checkpoint is the minimum interval between progress writes, regardless of the destination.
	// SlowCheckpoint is as in [transfer.Traits].
	Checkpoint, SlowCheckpoint time.Duration
	Records                    *record.Store
	Stores                     ends.Stores
	// Memory is the memory budget for small files.
	Memory *admission.Memory
	// Render encodes a transfer in its API form, for use in its webhook event.
	Render func(*record.View) ([]byte, error)
	// Resolver may be nil.
	Resolver Resolver
	Meter    Meter
	Logger   *slog.Logger
	// Transferred counts bytes for the transfer rates shown to users.
	Transferred func(namespace string, kind request.Kind, n int64)
	// Tracer creates spans for transfers. It may be nil.
	Tracer trace.Tracer
	Random func() float64
	// Claims decides which records may be written.
	Claims *ownership.Claims
	// AwaitLease blocks until the node holds its lease. It returns an error if this incarnation of the node has ended,
	// for example because its lease was revoked. It may be nil.
	AwaitLease func(ctx context.Context) error
	// LeaseIsLate reports whether transfers are suspended until the state store accepts a lease renewal. It may be nil.
	LeaseIsLate func() bool
	// DownSince returns when a node stopped responding, or zero if that is not known. It may be nil.
	DownSince func(node string) time.Time
	// Crashed is the incarnation ID of an earlier process that is known to have crashed. If OnDemand is set, no other
	// process is treated as having crashed.
	Crashed string
	// Isolation is a semaphore with capacity 1. It makes transfers that are suspected of crashing nodes run one at a
	// time, so that the culprit can be identified; see isolation.go.
	Isolation chan struct{}
	// NewScope returns a new scope for an actor in this incarnation.
	NewScope func() *owner.Scope
	// Admission is the actor that grants slots.
	Admission *actor.PID
	// Syncing is a semaphore that limits how many small files may be flushed to disk after they
	// have released their slots.
	Syncing chan struct{}
	// Links holds the network link limits that all transfers share.
	Links *admission.Links
	// Shortage returns the resource that a transfer needs and this node is low on, or "".
	Shortage func(spec *request.Spec) string
	// Cordoned reports whether the node must not start new transfers.
	Cordoned func() bool
	// Readers connects reading clients to the downloads running on this node.
	Readers *fetch.Readers
	// Share wraps origin so that a transfer can copy data from another transfer of the same file instead of downloading
	// it. The wrapper calls the copies callback with true when it starts copying and with false when it stops. Share is
	// nil if download sharing is disabled.
	Share func(s *transfer.State, origin backend.Opener, copies func(bool)) backend.Opener
	// LastType returns the Content-Type of the last completed download to a spec's destination, or "" if it is unknown.
	// It may be nil.
	LastType func(ctx context.Context, spec *request.Spec) string
	// FindCurrent describes the file at a download's destination if the source confirms that it is current, and
	// otherwise returns nil.
	FindCurrent func(ctx context.Context, spec *request.Spec) (*current.Destination, error)
	// KeptFile returns the state of a completed download from the same URL list as spec, preferably from the same host,
	// or nil if there is none. The result is a copy.
	KeptFile func(ctx context.Context, spec *request.Spec) *transfer.State
	// Name sets the destination of a running download to the one in spec. It fails if that destination is already used
	// by a different file.
	Name func(ctx context.Context, spec request.Spec, ordered time.Time) error
	// Publish delivers a snapshot to watchers. The snapshot must not be changed afterwards.
	Publish func(id string, s *record.View)
	// Postpone reports whether publishing a change may be delayed by about a second. New watchers see the change
	// immediately.
	Postpone func(id string) bool
	// MayRollBack indicates that the state store can lose recent writes, possibly including an entire takeover.
	MayRollBack bool
	// CreateTask creates a task unless one with the same ID exists.
	CreateTask func(ctx context.Context, state *task.State, flush owner.Flush) error
	// Spool holds temporary source files that belong to a single transfer.
	Spool *spool.Spool
	// CallTimeout is the timeout of store requests that are not retried, such as removing a spooled
	// source or reading the record of an unknown transfer.
	CallTimeout time.Duration
}

// Meter records transfer metrics. Implementations must be safe for concurrent use and must not block.
type Meter interface {
	// Received counts bytes received from sources. Refetched counts bytes that had to be fetched again; its reason is
	// "retry", "restart" or "takeover". Sent counts uploaded bytes, including retransmissions.
	Received(namespace, host string, n int64)
	Sent(namespace, host string, n int64)
	// HostFailed counts a failed request. wait is the Retry-After delay that the host requested.
	HostFailed(host string, wait time.Duration)
	Refetched(reason string, n int64)
	// Takeover counts a transfer that was claimed from another owner, for a reason such as "restart". after is how long
	// the transfer took to run again, measured from when the node started or acquired it.
	Takeover(reason string, after time.Duration)
	// Waited records how long a transfer waited for a slot. Ended records a transfer's outcome.
	Waited(namespace string, priority request.Priority, d time.Duration)
	Ended(e Outcome)
}

// Start holds the arguments for a transfer's actor.
type Start struct {
	ID           string
	Reports      *actor.PID       // receives the actor's reports
	NewRecord    *Created         // a record that was just created, or nil; saves a read
	CachedRecord *record.Transfer // a record that was just read, or nil; saves a read
	First        *message.Stashed // the request that activated the actor, or nil
	Recovered    bool             // the transfer's previous actor crashed in this process
	Interrupted  bool             // the transfer was running on its previous node
	AcquiredAt   time.Time        // when this node acquired the transfer
	// Followed is when a client last watched the transfer, or nil. It is atomic because it outlives the actor:
	// the shard updates it even while the transfer is passivated.
	Followed *atomic.Pointer[time.Time]
}

// Created holds a newly written record and the corresponding transfer state. Neither may be modified.
type Created struct {
	Record *record.Transfer
	View   *record.View
}
