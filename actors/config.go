package actors

import (
	"cmp"
	"errors"
	"log/slog"
	"math/rand/v2"
	"strings"
	"time"

	"go.opentelemetry.io/otel/trace"

	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/requests/access"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/actors/syncactor"
	"godwit/actors/transferactor"
	"godwit/internal/hostgate"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/transfer/hostlimit"
	"godwit/transfer/link"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// defaultSlots is how many transfers a node runs at a time. syncingFiles is how many additional
// small files may wait for the disk.
const (
	defaultSlots = 32
	syncingFiles = 96
)

// Config is the configuration of a System. Node, Incarnation, Records, Backends and Sealer
// are required; the rest has defaults.
type Config struct {
	// Node is the stable name of this node; Incarnation is unique to this process.
	Node, Incarnation string
	// Version is shown in the node's lease.
	Version string
	// Records is the state store.
	Records storage.RecordStore
	// Formats keeps the record format of the cluster; it may be nil.
	Formats *record.Formats
	// Rollbacks has the rollbacks of the state store; it may be nil.
	Rollbacks *record.Rollbacks
	// Pages holds the pages of syncs; Records by default.
	Pages pages.Objects
	// StoreOverNetwork indicates that each request to the state store takes time and costs money. The
	// node then writes summaries of ended records in fewer requests, and records progress less often.
	StoreOverNetwork bool
	// Backends read and write the sources and destinations of transfers.
	Backends *backend.Resolver
	// Buffers is the memory for content in flight, which the backends use too; 64 MiB by
	// default.
	Buffers *backend.BufferPool
	Sealer  record.Sealer
	// Access has the rules for what transfers and tasks may name; nil allows everything.
	Access Access
	// Namespaces has the settings of namespaces; nil if there is only the default namespace.
	Namespaces namespace.Directory
	// Scopes provides separate access rules and backends for each namespace, overriding Access and
	// Backends. It is nil if all namespaces share Access and Backends.
	Scopes Scopes
	// Callers provides separate backends for each command-line invocation that shares this node,
	// overriding Backends. It is nil if the node is a service.
	Callers ends.Callers
	// lease is set by Start.
	lease backend.Lease
	// memory shares Buffers among the jobs that copy small files.
	memory *admission.Memory
	// Resolver calls the external resolver of a paused transfer, which may supply a new URL. It may
	// be nil.
	Resolver transferactor.Resolver
	Meter    Meter
	Logger   *slog.Logger
	// SyncMeter may be nil.
	SyncMeter syncactor.Meter
	// SyncDeleted, unless it is nil, is called for each ended run of a sync that has deleted files.
	SyncDeleted func(*syncs.RunEnd)
	// Tracer creates spans for transfers and syncs; nil for none. Its provider must use
	// [SpanIDs].
	Tracer trace.Tracer
	// Slots is how many transfers run at a time; 32 by default.
	Slots int
	// SlotsOf, if not nil, returns the command that works on a job, and how many jobs that command may run at a time.
	SlotsOf func(id, group string) (command string, slots int)
	// FixedSlots means that small files need a slot too. That is always so with fewer than 32 slots.
	FixedSlots bool
	// Links have the limits that transfers share; nil for none.
	Links *admission.Links
	// Shortage returns the resource that this node lacks for a transfer, or "". It may be nil.
	// Links must be notified of changes.
	Shortage func(spec *request.Spec) string
	// Warnings returns the descriptions of the node's warnings by name; it may be nil.
	Warnings func() map[string]string
	// Constrained reports whether Shortage holds back any transfers; it may be nil. Other nodes
	// take the shards of such a node if they have no shortage.
	Constrained func() bool
	// Congested reports whether requests wait for a state store that throttles; it may be nil. No
	// work moves then, because the new owner's claims would wait too.
	Congested func() bool
	// Gossip exchanges loads with the other nodes. Without it, the hash alone places transfers.
	Gossip admission.Gossip
	// HostRules returns the current limits of hosts. It must not block, and may be nil.
	HostRules func() *hostlimit.Rules
	// OpenFiles is how many files the process may have open, or 0 if that is unknown.
	OpenFiles int64
	// Gates are those that the requests of the backends pass. It may be nil.
	Gates *hostgate.Gates
	// Peers sends requests to the other nodes of a cluster; nil without a cluster. OnSelfChanged is
	// called with the identity and the role of the node after the start and after each change; it
	// must not block.
	Peers         Peers
	OnSelfChanged func(ownership.Self)
	// MinEpoch is the lowest epoch that the first lease may have.
	MinEpoch uint64
	// RolledBack means that the state store has lost writes of the previous process of this node.
	RolledBack bool
	// OnRenewed is called after each write of the lease. OnRollback is called with the key of a record that shows that
	// the state store has gone back in time. Both may be nil. OnRenewed must not block.
	OnRenewed  func(LeasePosition)
	OnRollback func(key string)
	// CheckpointFiles is used only with StoreOverNetwork. It may be nil.
	CheckpointFiles CheckpointFiles
	// Addresses of the node, as others reach them.
	APIAddr, RemoteAddr, GossipAddr string
	// HandoverGrace is how long a transfer that moves to another node may take to finish the parts
	// in flight; 0 by default. Unfinished parts are fetched again.
	//
	// RebalanceGrace applies instead if the old node keeps running. It defaults to 6 s, which is
	// less than the time that requests wait for a moving transfer (RouteTimeout).
	HandoverGrace, RebalanceGrace time.Duration
	// Frozen reports whether workers may hang in a file root. It may be nil.
	Frozen func() bool
	// RouteTimeout is how long a request waits for a transfer that is moving, 10 s by default;
	// CallTimeout is the timeout of one call to another node, 3 s by default.
	RouteTimeout, CallTimeout time.Duration
	// LeaseRenewal is how often the node's lease is written, 2 s by default; LeaseTimeout is how
	// long that may fail before the node suspends its transfers, 5 s by default. Other nodes may
	// revoke the lease after one and a half times LeaseTimeout.
	LeaseRenewal, LeaseTimeout time.Duration
	// TaskActions are the functions that background tasks need.
	TaskActions TaskActions
	// Reached is a test hook, called at each step between a transfer's end and the delivery of its
	// group's task.
	Reached func(point string)
	// SpoolURL is the folder for spooled content: "file:///spool/" or "s3://bucket/spool/"; "" if
	// this node stores none.
	SpoolURL string
	// Retention is how long ended transfers are kept, 7 days by default.
	Retention time.Duration
	// ResultKeys returns the secrets with which the nodes recognize the results of their transfers. New
	// results get the first one.
	ResultKeys func() [][]byte
	// SealingKey returns the id of the key with which Sealer seals, for the lease.
	SealingKey func() string
	// OnUnreadable is told why a record of this node cannot be read, and "" when that has ended.
	OnUnreadable func(record.Address, record.Reason)
	// Brief is set for a node that runs only for minutes. Such a node deletes records that are
	// already expired at its start without delay. Other nodes keep those records for some hours,
	// because the clock may be wrong.
	Brief bool
	// OnDemand is set for a node that runs only for the duration of command-line invocations. Such
	// a node pauses the transfers of an earlier process until a command resumes them. Other nodes
	// do that only with the work that such a node has left.
	OnDemand bool
	// Crashed is the last incarnation of an OnDemand node that is known to have crashed, "" for
	// none.
	Crashed string
	// Random is uniform in [0,1), for jitter; math/rand/v2 by default.
	Random func() float64
}

// Scopes provides the current access rules and backends of each namespace. Its methods must be safe
// for concurrent use and must not block.
type Scopes interface {
	// Access returns the rules of a namespace.
	Access(ns string) Access
	// Backends returns backends that are restricted by the rules of a namespace.
	Backends(ns string) *backend.Resolver
}

// rules returns the access rules of a namespace.
func (c *Config) rules(ns string) Access {
	if c.Scopes == nil {
		return c.Access
	}
	return c.Scopes.Access(ns)
}

// remoteCheckpoint is the minimum interval between two writes of a transfer's progress to a remote
// state store.
const remoteCheckpoint = 10 * time.Second

// checkpoint returns the minimum interval between two writes of a transfer's progress to the state
// store.
func (c *Config) checkpoint() time.Duration {
	if c.StoreOverNetwork {
		return remoteCheckpoint
	}
	return 0
}

func (c Config) withDefaults() (Config, error) {
	switch {
	case c.Node == "" || c.Incarnation == "":
		return c, errors.New("actors: node name and incarnation are required")
	case c.Records == nil || c.Backends == nil || c.Sealer == nil:
		return c, errors.New("actors: record store, backends and sealer are required")
	}
	if c.Pages == nil {
		c.Pages = c.Records
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.SpoolURL != "" {
		c.SpoolURL = strings.TrimSuffix(c.SpoolURL, "/") + "/"
	}
	if c.Buffers == nil {
		c.Buffers = backend.NewBufferPool(64 << 20)
	}
	c.memory = admission.NewMemory(c.Buffers)
	if c.Access == nil {
		c.Access = access.AllowAll{}
	}
	if c.Namespaces == nil {
		c.Namespaces = namespace.Fixed{}
	}
	if c.Resolver != nil {
		c.Resolver = access.Resolver{Unchecked: c.Resolver, Rules: c.rules}
	}
	if c.Links == nil {
		c.Links = admission.NewLinks()
	}
	if c.Meter == nil {
		c.Meter = nopMeter{}
	}
	if c.SyncMeter == nil {
		c.SyncMeter = nopMeter{}
	}
	if c.Slots <= 0 {
		c.Slots = defaultSlots
	}
	if c.Gates == nil {
		c.Gates = hostgate.New()
	}
	admission.ChargeConnections(c.Gates, c.Buffers)
	if c.HostRules == nil {
		c.HostRules = func() *hostlimit.Rules { return nil }
	}
	c.setTimes()
	if c.OnSelfChanged == nil {
		c.OnSelfChanged = func(ownership.Self) {}
	}
	if c.ResultKeys == nil {
		c.ResultKeys = func() [][]byte { return [][]byte{nil} }
	}
	if c.OnUnreadable == nil {
		c.OnUnreadable = func(record.Address, record.Reason) {}
	}
	if c.Reached == nil {
		c.Reached = func(string) {}
	}
	if c.Random == nil {
		c.Random = rand.Float64
	}
	return c, nil
}

func (c *Config) setTimes() {
	c.LeaseRenewal = cmp.Or(c.LeaseRenewal, 2*time.Second)
	c.LeaseTimeout = cmp.Or(c.LeaseTimeout, 5*time.Second)
	c.RebalanceGrace = cmp.Or(c.RebalanceGrace, 6*time.Second)
	c.RouteTimeout = cmp.Or(c.RouteTimeout, 10*time.Second)
	c.Retention = cmp.Or(c.Retention, 7*24*time.Hour)
	c.CallTimeout = cmp.Or(c.CallTimeout, 3*time.Second)
}

// recordStore returns the typed view of the state store.
func (c *Config) recordStore() *record.Store {
	return &record.Store{Records: c.Records, Sealer: c.Sealer, Meter: c.Meter, Random: c.Random, Logger: c.Logger, Formats: c.Formats, Rollbacks: c.Rollbacks, Role: c.role()}
}

func (c *Config) role() recordpb.Owner_Role {
	switch {
	case c.OnDemand:
		return recordpb.Owner_COMMAND
	case c.Brief:
		return recordpb.Owner_LIBRARY
	}
	return recordpb.Owner_SERVICE
}

// stores returns the stores of transfers.
func (c *Config) stores() ends.Stores {
	stores := ends.Stores{Backends: c.Backends, Callers: c.Callers, Spool: c.SpoolURL, Lease: c.lease}
	if c.Scopes != nil {
		stores.Scoped = c.Scopes.Backends
	}
	return stores
}

// retention returns how long records are kept. A brief node deletes expired records immediately,
// because it would not run until a later deadline.
func (c *Config) retention() record.Retention {
	if c.Brief {
		return record.Retention{Period: c.Retention, Overdue: 0}
	}
	return record.Retention{Period: c.Retention, Overdue: record.OverdueGrace}
}

// restriction returns why files of a sync with this template must not be copied now, "" if they may.
func (c *Config) restriction(t *request.Spec) string {
	if c.Shortage != nil {
		if why := c.Shortage(t); why != "" {
			return why
		}
	}
	if d := link.DecideOwn(t, c.Links.Now()); d.Pause != "" {
		return d.Message
	}
	if d := c.Links.Decide(t.Server().Host(), t); d.Pause != "" {
		return d.Message
	}
	return ""
}

// gateLimit names the limit of a host for which the requests of a transfer or a sync wait, or returns "".
func (c *Config) gateLimit(t *request.Spec) string {
	for _, end := range []*place.End{&t.Source, &t.Destination} {
		limit := admission.DescribeLimiter(c.Gates, c.HostRules(), hostlimit.KeyOf(end.Place), namespace.Of(t.ID))
		if limit != "" {
			return limit
		}
	}
	return ""
}

// elastic reports whether small files may run without a slot. The purpose of fewer slots is to limit the load.
func (c *Config) elastic() bool { return !c.FixedSlots && c.Slots >= defaultSlots }

// maxSyncing returns how many small files may wait for the disk without a slot. It returns 0 if the
// number of slots was reduced, because the purpose of fewer slots is to limit the load.
func (c *Config) maxSyncing() int {
	if c.Slots < defaultSlots {
		return 0
	}
	return syncingFiles
}
