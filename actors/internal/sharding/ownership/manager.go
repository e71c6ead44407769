package ownership

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"godwit/cluster/placement"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

const (
	// Notifications from other nodes can be lost, so the ownership table is also polled.
	readInterval     = 3 * time.Second  // polling interval after a change
	alertTime        = 10 * time.Second // how long readInterval applies
	idleReadInterval = time.Minute      // polling interval otherwise
	// maxStartWait is the maximum time to wait at startup for other nodes to hand off shards.
	maxStartWait = 2 * time.Second
	// leaseCheckInterval is how often to poll the leases of owners that may be dead.
	leaseCheckInterval = 250 * time.Millisecond
	// errorBackoff is the delay before retrying after a store error.
	errorBackoff = 500 * time.Millisecond
	// conflictBackoff is the pause after every maxConflicts write conflicts.
	conflictBackoff = 20 * time.Millisecond
	maxConflicts    = 5
	// requestTimeout is the timeout for a single store request.
	requestTimeout = 3 * time.Second
)

// Config configures a Manager.
type Config struct {
	Self   Owner
	Shards int
	// Records stores the ownership table, and Nodes provides the owners' leases.
	Records storage.RecordStore
	Nodes   *Nodes
	Order   func(Orders) // starts or stops shards; must not block
	Changed func(Table)  // called when the ownership table changes; must not block
	// Hint notifies another node that the ownership table has changed.
	Hint func(ctx context.Context, member placement.Member) error
	// CutOff is called with true when this node is partitioned from the majority, and with false when it reconnects.
	// It must not block.
	CutOff func(bool)
	Logger *slog.Logger
}

// Manager acquires and releases shards on behalf of this node. A new Manager is created whenever the node restarts.
type Manager struct {
	cfg     Config
	updates updates
	wake    chan struct{}
	// unreadSince is the time of the oldest unprocessed change notification, or nil if there is none.
	unreadSince atomic.Pointer[time.Time]

	// The following fields are accessed only by Run.
	shards    *heldShards
	table     Table            // cached ownership table
	record    *recordpb.Owners // stored form of table
	version   storage.Version
	read      time.Time // when table was last read
	startedAt time.Time // when Run was called
	complete  bool      // whether the initial shard assignment has finished
	// lastBusy is the last time the Manager was not idle.
	lastBusy time.Time
	// proposed caches the result of rendezvous hashing. proposedFor is the topology that it was computed for.
	proposed    []string
	proposedFor *placement.Topology
	conflicts   int
	// idle is true if no action is needed for the current table and topology.
	idle bool
	// giving maps the shards that this node is handing off to their new owners.
	giving map[int]Owner
	// contacts tracks the nodes that are unreachable according to gossip but still hold a lease.
	contacts map[Owner]*contact
	// cutOff is the last value passed to Config.CutOff.
	cutOff bool
}

// updates holds the changes that Run has not processed yet.
type updates struct {
	mu              sync.Mutex
	topology        *placement.Topology
	topologyChanged bool
	finished        []stoppedShard
	// tableChanged is true if the table in the store may have changed.
	tableChanged bool
	// handovers holds the pending requests to move shards to other nodes.
	handovers []handover
}

// stoppedShard identifies a shard that has stopped. number is the sequence number of the stop request.
type stoppedShard struct {
	shard  int
	number uint64
}

// NewManager returns a Manager. Call Run to start it.
func NewManager(cfg Config) *Manager {
	return &Manager{cfg: cfg, wake: make(chan struct{}, 1), shards: newHeldShards(cfg.Self, cfg.Shards)}
}

// SetTopology sets the cluster membership. No shards are acquired until it is called.
func (k *Manager) SetTopology(t placement.Topology) {
	k.update(func(n *updates) {
		n.topology = &t
		n.topologyChanged = true
	})
}

// tableChanged makes the Manager reread the table.
func (k *Manager) tableChanged() {
	k.unreadSince.CompareAndSwap(nil, new(time.Now()))
	k.update(func(n *updates) { n.tableChanged = true })
}

// Finished notifies the Manager that shards have stopped in response to the request with the given sequence number.
func (k *Manager) Finished(number uint64, shards ...int) {
	k.update(func(n *updates) {
		for _, shard := range shards {
			n.finished = append(n.finished, stoppedShard{shard, number})
		}
	})
}

func (k *Manager) update(change func(*updates)) {
	k.updates.mu.Lock()
	change(&k.updates)
	k.updates.mu.Unlock()
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// Run acquires and releases shards until ctx is done.
func (k *Manager) Run(ctx context.Context) {
	ctx = storage.WithPriority(ctx, storage.PriorityLease)
	k.startedAt = time.Now()
	timer := time.NewTimer(0)
	defer timer.Stop()
	// Clear the partition flag on exit. The next Manager reports only changes, so it would never clear the flag itself.
	defer k.setCutOff(false)
	for {
		select {
		case <-ctx.Done():
			return
		case <-k.wake:
		case <-timer.C:
			k.updates.mu.Lock()
			k.updates.tableChanged = true
			k.updates.mu.Unlock()
		}
		timer.Reset(k.reconcile(ctx))
	}
}

// reconcile brings the running shards in line with the ownership table, and returns the delay until the next call.
func (k *Manager) reconcile(ctx context.Context) time.Duration {
	topology, changed := k.takeUpdates()
	if topology == nil {
		return readInterval
	}
	before := k.version
	if changed || k.table == nil {
		if err := k.readTable(ctx); err != nil {
			return k.retryAfter(ctx, "read", err)
		}
	}
	if k.idle && k.complete && k.version == before {
		if time.Since(k.lastBusy) < alertTime || k.expectsShards() {
			return readInterval
		}
		return idleReadInterval
	}
	k.idle = false
	k.lastBusy = time.Now()
	view, recheck := k.view(ctx, topology)
	recheck = k.addHandovers(view, topology) || recheck
	k.applyTable(view)
	plan, wanted := k.shards.plan(k.table, view)
	if wanted {
		before := k.table
		if err := k.writeTable(ctx, plan); err != nil {
			return k.retryAfter(ctx, "write", err)
		}
		k.applyTable(view)
		k.hint(ctx, topology, before, view)
		// The write may have released a shard that now belongs on this node again, so check whether another write is needed.
		_, wanted = k.shards.plan(k.table, view)
	}
	if !k.complete && (!k.expectsShards() || time.Since(k.startedAt) >= maxStartWait) {
		k.complete = true
		k.cfg.Order(Orders{Complete: true})
	}
	if recheck || !k.complete {
		return leaseCheckInterval
	}
	k.idle = !wanted
	return readInterval
}

// expectsShards reports whether any shard is being handed off to this node.
func (k *Manager) expectsShards() bool {
	return slices.ContainsFunc(k.table, func(row Row) bool { return row.Next == k.cfg.Self })
}

func (k *Manager) takeUpdates() (topology *placement.Topology, changed bool) {
	k.updates.mu.Lock()
	defer k.updates.mu.Unlock()
	for _, f := range k.updates.finished {
		k.shards.finished(f.shard, f.number)
	}
	topology = k.updates.topology
	changed = k.updates.tableChanged
	k.idle = k.idle && !k.updates.topologyChanged && len(k.updates.finished)+len(k.updates.handovers) == 0
	k.updates.finished = nil
	k.updates.tableChanged = false
	k.updates.topologyChanged = false
	return topology, changed
}

// retryAfter returns how long to wait after a store error before reading the table again.
func (k *Manager) retryAfter(ctx context.Context, op string, err error) time.Duration {
	k.updates.mu.Lock()
	k.updates.tableChanged = true
	k.updates.mu.Unlock()
	switch storage.KindOf(err) {
	case storage.ErrMismatch, storage.ErrExists, storage.ErrConflict, storage.ErrUnknown:
		k.conflicts++
		if k.conflicts%maxConflicts != 0 {
			// A conflict means that another node made progress, so retry immediately.
			return 0
		}
		return conflictBackoff
	}
	if ctx.Err() == nil {
		k.cfg.Logger.WarnContext(ctx, "failed to access shard ownership table", slog.String("op", op), slog.Any("error", err))
	}
	return errorBackoff
}

func (k *Manager) readTable(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	rec, err := k.cfg.Records.Get(ctx, Key)
	switch {
	case storage.KindOf(err) == storage.ErrNotFound:
		// The store is new or was written by an older version, so all shards are free.
		k.table = make(Table, k.cfg.Shards)
		k.record = nil
		k.version = ""
	case err != nil:
		return err
	case rec.Version != k.version || k.table == nil:
		t, record, err := decode(rec.Body, k.cfg.Shards)
		if err != nil {
			return err
		}
		k.table = t
		k.record = record
		k.version = rec.Version
		k.cfg.Changed(t)
	}
	k.read = time.Now()
	k.unreadSince.Store(nil)
	return nil
}

// writeTable saves the new ownership table. If the outcome of the write is unknown, the next read reveals it.
func (k *Manager) writeTable(ctx context.Context, plan Table) error {
	body, record, err := encode(plan, k.record)
	if err != nil {
		return err
	}
	version, err := write(ctx, k.cfg.Records, Key, body, k.version)
	if err != nil {
		return err
	}
	k.table = plan
	k.record = record
	k.version = version
	k.cfg.Changed(plan)
	return nil
}

func (k *Manager) applyTable(v *view) {
	if o := k.shards.apply(k.table, v); len(o.Begin)+len(o.Finish)+len(o.Stop) > 0 {
		k.cfg.Order(o)
	}
}
