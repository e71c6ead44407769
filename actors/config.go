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

// defaultSlots is the default number of concurrent transfers on a node. syncingFiles is the number of additional small
// files that may wait for a disk flush.
const (
	defaultSlots = 32
	syncingFiles = 96
)

// Config configures a System. Node, Incarnation, Records, Backends and Sealer are required. The other fields have
// working defaults, except that nil turns a feature off where the field's comment says so.
type Config struct {
	ProcessConfig
	StateConfig
	JobConfig
	LimitConfig
	ClusterConfig
	MonitorConfig
}

// ProcessConfig describes the process that runs the node.
type ProcessConfig struct {
	// Node is the stable name of this node; Incarnation is unique to this process.
	Node, Incarnation string
	// Brief is set for a node that runs for only a few minutes. Such a node immediately deletes records that are
	// already expired at startup. Long-running nodes keep those records for a few hours in case the clock is wrong.
	Brief bool
	// OnDemand is set for the node of a command or background worker. Such a node keeps transfers from an
	// earlier process paused until a command resumes them. Regular nodes do this only for jobs left behind by an
	// OnDemand node.
	OnDemand bool
	// Crashed is the ID of this node's last incarnation that is known to have crashed, or "". It lets an OnDemand node
	// tell a real crash from a command that the user killed.
	Crashed string
	// Siblings reaches the other processes on the data folder. It is nil if the node is a service.
	Siblings Siblings
	// CommandExited reports whether a command on the data folder of a service is known to have ended. It may be nil.
	CommandExited func(node, incarnation string) bool
	// Identity tells which jobs the credentials of this process are meant for. It is nil if the node is a service.
	Identity ends.Identity
	// Random returns a uniform value in [0,1) for jitter. The default uses math/rand/v2.
	Random func() float64
}

// StateConfig configures the code that reads, writes and recovers records.
type StateConfig struct {
	// Records is the state store.
	Records storage.RecordStore
	// Pages stores the plan and result pages of syncs. It defaults to Records.
	Pages pages.Objects
	// StoreOverNetwork indicates that state store requests are slow and cost money. The node then batches its summaries
	// of finished records, and saves progress less often.
	StoreOverNetwork bool
	// Sealer encrypts the secrets in records. SealingKey returns the ID of its current key, which is published in the
	// lease.
	Sealer     record.Sealer
	SealingKey func() string
	// Retention is how long finished transfers are kept. The default is 7 days.
	Retention time.Duration
	// Rollbacks tracks state store rollbacks. If it is nil, they are not tracked.
	Rollbacks *record.Rollbacks
	// RolledBack indicates that the state store lost writes made by this node's previous process.
	RolledBack bool
	// OnRollback is called with the key of a record that reveals a state store rollback.
	OnRollback func(key string)
	// CheckpointFiles is used only with StoreOverNetwork. If it is nil, checkpoints do not outlive the process.
	CheckpointFiles CheckpointFiles
}

// JobConfig provides what transfers, syncs and tasks need to run.
type JobConfig struct {
	// Backends read and write the sources and destinations of transfers.
	Backends *backend.Resolver
	// Access restricts which locations transfers and tasks may use. The default allows everything.
	Access Access
	// Namespaces provides per-namespace settings. By default, only the default namespace exists.
	Namespaces namespace.Directory
	// Scopes provides separate access rules and backends for each namespace, overriding Access and
	// Backends. It is nil if all namespaces share Access and Backends.
	Scopes Scopes
	// Resolver calls the external resolver of a paused transfer, which may supply a new URL. If it is nil, resolvers are
	// not called.
	Resolver transferactor.Resolver
	// TaskActions are the functions that background tasks need.
	TaskActions TaskActions
	// SpoolURL is the folder for spooled content, such as "file:///spool/" or "s3://bucket/spool/". It is empty if this
	// node does not spool content. SpoolTag is appended to the names of partial spool files.
	SpoolURL, SpoolTag string
	// ResultKeys returns the secret keys that nodes use to recognize objects written by their own transfers. New
	// objects use the first key.
	ResultKeys func() [][]byte

	// slowCheckpoint is as in [transfer.Traits].
	slowCheckpoint time.Duration
	// lease is set by Start.
	lease backend.Lease
}

// LimitConfig configures the scheduler, which decides when jobs run and how fast.
type LimitConfig struct {
	// Slots is the maximum number of concurrent transfers. The default is 32.
	Slots int
	// FixedSlots makes Slots a strict limit. By default, small files may be copied in addition to that many transfers.
	// FixedSlots is implied if Slots is less than 32.
	FixedSlots bool
	// MaxFiles is a command's limit on the files that it copies at a time, or 0.
	MaxFiles int
	// OpenFiles is the process's open file limit, or 0 if unknown.
	OpenFiles int64
	// Buffers is the pool for content in flight, shared with the backends. The default size is 64 MiB.
	Buffers *backend.BufferPool
	// Links holds the network link limits that transfers share.
	Links *admission.Links
	// HostRules returns the current per-host limits. It must not block.
	HostRules func() *hostlimit.Rules
	// Gates holds the host limiters that backend requests pass through.
	Gates *hostgate.Gates
	// Shortage returns the name of a resource that the transfer needs but this node is low on, or "" if there is none.
	// Links must be notified when the result changes.
	Shortage func(spec *request.Spec) string

	// memory divides the buffer pool among the jobs that copy small files.
	memory *admission.Memory
}

// ClusterConfig configures the node's lease, the routing of requests and the movement of shards.
type ClusterConfig struct {
	// Peers sends requests to other nodes. It is nil on a standalone node.
	Peers Peers
	// Gossip exchanges load reports with other nodes. If it is nil, transfers are placed by hash alone.
	Gossip admission.Gossip
	// The node advertises its version and addresses in its lease.
	Version, APIAddr, RemoteAddr, GossipAddr string
	// MinEpoch is the minimum epoch number for the first lease that this process acquires.
	MinEpoch uint64
	// LeaseRenewal is the interval between lease renewals (default 2 s). LeaseTimeout is how long renewals may fail
	// before the node suspends its transfers (default 5 s). Other nodes may revoke the lease after 1.5 times
	// LeaseTimeout. With OnDemand, the defaults are 12 s and 15 s.
	LeaseRenewal, LeaseTimeout time.Duration
	// OnRenewed is called after each lease write. OnSelfChanged is called with the node's identity and role at startup
	// and after each change. Neither may block.
	OnRenewed     func(LeasePosition)
	OnSelfChanged func(ownership.Self)
	// RouteTimeout is how long a request waits for a migrating transfer (default 10 s). CallTimeout is the timeout for
	// one call to another node (default 3 s).
	RouteTimeout, CallTimeout time.Duration
	// HandoverGrace is how long a migrating transfer may take to finish its in-flight parts. The default is 0.
	// Unfinished parts are fetched again.
	//
	// RebalanceGrace applies instead if the old node keeps running. It defaults to 6 s, which is shorter than the time
	// that requests wait for a migrating transfer (RouteTimeout).
	HandoverGrace, RebalanceGrace time.Duration
	// Constrained reports whether any transfers are blocked because this node is low on a resource (see Shortage). If
	// so, other nodes that have enough take over its shards.
	Constrained func() bool
	// Congested reports whether the state store is throttling requests. Jobs do not migrate during congestion, because
	// the new owner's writes to claim them would be throttled too.
	Congested func() bool
	// Frozen reports whether a directory that the node serves files from has stopped responding, in which case
	// goroutines may be stuck in file system calls.
	Frozen func() bool
}

// MonitorConfig connects the node to logs, metrics and traces. By default, it reports nothing.
type MonitorConfig struct {
	Logger    *slog.Logger
	Meter     Meter
	SyncMeter syncactor.Meter
	// Tracer creates spans for transfers and syncs. Its provider must use [SpanIDs]. If it is nil, tracing is off and
	// records hold no spans.
	Tracer trace.Tracer
	// Warnings returns the node's warning messages, keyed by name.
	Warnings func() map[string]string
	// SyncDeleted is called after each sync run that deleted files.
	SyncDeleted func(*syncs.RunEnd)
	// OnUnreadable is called with the reason when one of this node's records cannot be read, and with "" once the
	// problem is resolved.
	OnUnreadable func(record.Address, record.Reason)
	// Reached is a test hook, called at each step between a transfer finishing and its group's task being delivered.
	Reached func(point string)
}

// Scopes provides the current access rules and backends of each namespace. Its methods must be safe
// for concurrent use and must not block.
type Scopes interface {
	// Access returns a namespace's access rules.
	Access(ns string) Access
	// Backends returns backends that enforce a namespace's rules.
	Backends(ns string) *backend.Resolver
}

// rules returns a namespace's access rules.
func (c *JobConfig) rules(ns string) Access {
	if c.Scopes == nil {
		return c.Access
	}
	return c.Scopes.Access(ns)
}

// remoteCheckpoint is the minimum interval between a transfer's checkpoints when the state store is remote.
const remoteCheckpoint = 10 * time.Second

// checkpoint returns the minimum interval between a transfer's checkpoints.
func (c *StateConfig) checkpoint() time.Duration {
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
	if c.Random == nil {
		c.Random = rand.Float64
	}
	c.StateConfig.setDefaults()
	c.JobConfig.setDefaults(c.OnDemand)
	c.LimitConfig.setDefaults()
	c.ClusterConfig.setDefaults(c.OnDemand)
	c.MonitorConfig.setDefaults()
	return c, nil
}

func (c *StateConfig) setDefaults() {
	c.Retention = cmp.Or(c.Retention, 7*24*time.Hour)
	if c.Pages == nil {
		c.Pages = c.Records
	}
	if c.SealingKey == nil {
		c.SealingKey = func() string { return "" }
	}
	if c.OnRollback == nil {
		c.OnRollback = func(string) {}
	}
}

func (c *JobConfig) setDefaults(onDemand bool) {
	if onDemand { // see [ClusterConfig.setDefaults]
		c.slowCheckpoint = 15 * time.Second
	}
	if c.SpoolURL != "" {
		c.SpoolURL = strings.TrimSuffix(c.SpoolURL, "/") + "/"
	}
	if c.Access == nil {
		c.Access = access.AllowAll{}
	}
	if c.Namespaces == nil {
		c.Namespaces = namespace.Fixed{}
	}
	if c.Resolver != nil {
		c.Resolver = access.Resolver{Unchecked: c.Resolver, Rules: c.rules}
	}
	if c.ResultKeys == nil {
		c.ResultKeys = func() [][]byte { return [][]byte{nil} }
	}
}

func (c *LimitConfig) setDefaults() {
	if c.Slots <= 0 {
		c.Slots = defaultSlots
	}
	if c.Buffers == nil {
		c.Buffers = backend.NewBufferPool(64 << 20)
	}
	c.memory = admission.NewMemory(c.Buffers)
	if c.Links == nil {
		c.Links = admission.NewLinks()
	}
	if c.Gates == nil {
		c.Gates = hostgate.New()
	}
	admission.ChargeConnections(c.Gates, c.Buffers)
	if c.HostRules == nil {
		c.HostRules = func() *hostlimit.Rules { return nil }
	}
	if c.Shortage == nil {
		c.Shortage = func(*request.Spec) string { return "" }
	}
}

func (c *ClusterConfig) setDefaults(onDemand bool) {
	// Each write flushes the disk. A command can write rarely, because no peer waits to take over or to share a download.
	if onDemand {
		c.LeaseRenewal = cmp.Or(c.LeaseRenewal, 12*time.Second)
		c.LeaseTimeout = cmp.Or(c.LeaseTimeout, 15*time.Second)
	}
	c.LeaseRenewal = cmp.Or(c.LeaseRenewal, 2*time.Second)
	c.LeaseTimeout = cmp.Or(c.LeaseTimeout, 5*time.Second)
	c.RebalanceGrace = cmp.Or(c.RebalanceGrace, 6*time.Second)
	c.RouteTimeout = cmp.Or(c.RouteTimeout, 10*time.Second)
	c.CallTimeout = cmp.Or(c.CallTimeout, 3*time.Second)
	if c.OnRenewed == nil {
		c.OnRenewed = func(LeasePosition) {}
	}
	if c.OnSelfChanged == nil {
		c.OnSelfChanged = func(ownership.Self) {}
	}
	for _, condition := range []*func() bool{&c.Constrained, &c.Congested, &c.Frozen} {
		if *condition == nil {
			*condition = func() bool { return false }
		}
	}
}

func (c *MonitorConfig) setDefaults() {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Meter == nil {
		c.Meter = nopMeter{}
	}
	if c.SyncMeter == nil {
		c.SyncMeter = nopMeter{}
	}
	if c.Warnings == nil {
		c.Warnings = func() map[string]string { return nil }
	}
	if c.SyncDeleted == nil {
		c.SyncDeleted = func(*syncs.RunEnd) {}
	}
	if c.OnUnreadable == nil {
		c.OnUnreadable = func(record.Address, record.Reason) {}
	}
	if c.Reached == nil {
		c.Reached = func(string) {}
	}
}

// recordStore returns the typed view of the state store.
func (c *Config) recordStore() *record.Store {
	return &record.Store{Records: c.Records, Sealer: c.Sealer, Meter: c.Meter, Random: c.Random, Logger: c.Logger, Rollbacks: c.Rollbacks, Role: c.role()}
}

func (c *ProcessConfig) role() recordpb.Owner_Role {
	switch {
	case c.OnDemand:
		return recordpb.Owner_COMMAND
	case c.Brief:
		return recordpb.Owner_LIBRARY
	}
	return recordpb.Owner_SERVICE
}

// stores returns the source and destination stores for transfers.
func (c *Config) stores() ends.Stores {
	stores := ends.Stores{Backends: c.Backends, Identity: c.Identity, Spool: c.SpoolURL, Lease: c.lease}
	if c.Scopes != nil {
		stores.Scoped = c.Scopes.Backends
	}
	return stores
}

// retention returns how long records are kept. A short-lived node (see Config.Brief) deletes expired records
// immediately, because it would exit before the grace period elapsed.
func (c *Config) retention() record.Retention {
	if c.Brief {
		return record.Retention{Period: c.Retention, Overdue: 0}
	}
	return record.Retention{Period: c.Retention, Overdue: record.OverdueGrace}
}

// restriction returns the reason why a sync with this template must not copy files now, or "" if it may.
func (c *LimitConfig) restriction(t *request.Spec) string {
	if why := c.Shortage(t); why != "" {
		return why
	}
	if d := link.DecideOwn(t, c.Links.Now()); d.Pause != "" {
		return d.Message
	}
	if d := c.Links.Decide(t.Server().Host(), t); d.Pause != "" {
		return d.Message
	}
	return ""
}

// gateLimit describes the host limit that is delaying a transfer's or sync's requests, or returns "".
func (c *LimitConfig) gateLimit(t *request.Spec) string {
	for _, end := range []*place.End{&t.Source, &t.Destination} {
		limit := admission.DescribeLimiter(c.Gates, c.HostRules(), hostlimit.KeyOf(end.Place), namespace.Of(t.ID))
		if limit != "" {
			return limit
		}
	}
	return ""
}

// elastic reports whether the node may exceed its limit on concurrent transfers to copy small files. It may not if
// FixedSlots is set, or if Slots is below the default, which suggests that the user wants to limit the load.
func (c *LimitConfig) elastic() bool { return !c.FixedSlots && c.Slots >= defaultSlots }

// maxSyncing returns how many small files may wait for a disk flush without holding a slot. It returns 0 if Slots is
// below the default, which suggests that the user wants to limit the load.
func (c *LimitConfig) maxSyncing() int {
	if c.Slots < defaultSlots {
		return 0
	}
	return syncingFiles
}
