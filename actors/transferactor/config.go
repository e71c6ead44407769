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
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// Config is the configuration that all running transfers of a node share.
type Config struct {
	// Self is this incarnation of the node, and Started is when it started. Alone means that the
	// node has no cluster.
	Self    ownership.Owner
	Started time.Time
	Alone   bool
	// OnDemand means that transfers of an earlier incarnation stay paused until a user resumes
	// them.
	OnDemand bool
	// Checkpoint is the shortest time between two writes of progress to the record, for any
	// destination.
	Checkpoint time.Duration
	Records    *record.Store
	Stores     ends.Stores
	// Memory holds small files.
	Memory *admission.Memory
	// Render returns a transfer as the API shows it, for the event of its webhook.
	Render func(*record.View) ([]byte, error)
	// Resolver may be nil.
	Resolver Resolver
	Meter    Meter
	Logger   *slog.Logger
	// Transferred counts bytes for the rates that users see. It may be nil.
	Transferred func(namespace string, kind request.Kind, n int64)
	// Tracer creates spans for the work on transfers; nil for none.
	Tracer trace.Tracer
	Random func() float64
	// Claims decides which records may be written.
	Claims *ownership.Claims
	// AwaitLease blocks until the node holds its lease, and fails if this incarnation has ended. It
	// may be nil.
	AwaitLease func(ctx context.Context) error
	// LeaseIsLate reports whether work is suspended until the state store accepts a renewal. It may be nil.
	LeaseIsLate func() bool
	// DownSince returns when a node stopped responding, or zero if that is not known. It may be nil.
	DownSince func(node string) time.Time
	// Crashed is the only incarnation that is considered to have crashed if OnDemand is set.
	Crashed string
	// Isolation is a semaphore with capacity 1. A transfer that is suspected of crashing nodes holds
	// it during its isolated run; see isolation.go.
	Isolation chan struct{}
	// NewScope returns the scope for an actor of this incarnation.
	NewScope func() *owner.Scope
	// Admission is the actor that grants slots.
	Admission *actor.PID
	// Syncing is a semaphore that limits how many small files may be flushed to disk after they
	// have released their slots.
	Syncing chan struct{}
	// Links have the limits that all transfers share.
	Links *admission.Links
	// Shortage returns the resource that the node lacks for a transfer, "" for none. It may be nil.
	Shortage func(spec *request.Spec) string
	// Cordoned reports whether the node must not start new transfers.
	Cordoned func() bool
	// Readers connects readers with downloads that run here.
	Readers *fetch.Readers
	// Share returns the backend from which a transfer reads. That backend may copy the bytes of
	// another transfer instead of reading from origin, and calls copies when it starts and stops
	// doing so. Share is nil if transfers do not share downloads.
	Share func(s *transfer.State, origin backend.Opener, copies func(bool)) backend.Opener
	// LastType returns the Content-Type of the last completed download to the destination of a
	// spec, "" if none is known; it may be nil.
	LastType func(ctx context.Context, spec *request.Spec) string
	// KeptFile returns a copy of a completed download of the list of a spec, or nil. It prefers one from the same host.
	KeptFile func(ctx context.Context, spec *request.Spec) *transfer.State
	// Name gives a running download the destination of spec, unless that belongs to another file.
	Name func(ctx context.Context, spec request.Spec, ordered time.Time) error
	// Publish delivers a snapshot to watchers. The snapshot must not be changed afterwards.
	Publish func(id string, s *record.View)
	// Postpone reports whether a change may be published about a second late. New watchers see it at once.
	Postpone func(id string) bool
	// MayRollBack means that the state store can lose its last writes, and with them a whole takeover.
	MayRollBack bool
	// CreateTask records a task if there is none with its id.
	CreateTask func(ctx context.Context, state *task.State, flush owner.Flush) error
	// Spool has the sources that were written for one transfer only.
	Spool *spool.Spool
	// CallTimeout is the timeout of store requests that are not retried, such as removing a spooled
	// source or reading the record of an unknown transfer.
	CallTimeout time.Duration
}

// Meter counts bytes and events of transfers. Implementations must be safe for concurrent use and
// must not block.
type Meter interface {
	// Received counts bytes received from sources. Refetched counts bytes that had to be fetched
	// again; its reason is "retry", "restart" or "takeover". Sent counts bytes of uploads,
	// including repeated bytes.
	Received(namespace, host string, n int64)
	Sent(namespace, host string, n int64)
	// HostFailed counts a failed request; wait is how long the host asked for no requests.
	HostFailed(host string, wait time.Duration)
	Refetched(reason string, n int64)
	// Takeover counts a transfer that was claimed from another owner, for a reason such as
	// "restart". after is how long after the start of the node the transfer ran again.
	Takeover(reason string, after time.Duration)
	// Waited records how long a transfer waited for a slot, and Ended records how a transfer ended.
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

// Created holds a new record and its state. Neither may be modified.
type Created struct {
	Record *record.Transfer
	View   *record.View
}
