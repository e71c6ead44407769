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
	// conflictBackoff is how long to pause after every maxConflicts write conflicts.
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
	// giving maps each shard that this node is handing off to its new owner.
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
func (mgr *Manager) SetTopology(t placement.Topology) {
	mgr.update(func(n *updates) {
		n.topology = &t
		n.topologyChanged = true
	})
}

// tableChanged makes the Manager reread the table.
func (mgr *Manager) tableChanged() {
	mgr.unreadSince.CompareAndSwap(nil, new(time.Now()))
	mgr.update(func(n *updates) { n.tableChanged = true })
}

// Finished notifies the Manager that shards have stopped in response to the request with the given sequence number.
func (mgr *Manager) Finished(number uint64, shards ...int) {
	mgr.update(func(n *updates) {
		for _, shard := range shards {
			n.finished = append(n.finished, stoppedShard{shard, number})
		}
	})
}

func (mgr *Manager) update(change func(*updates)) {
	mgr.updates.mu.Lock()
	change(&mgr.updates)
	mgr.updates.mu.Unlock()
	select {
	case mgr.wake <- struct{}{}:
	default:
	}
}

// Run acquires and releases shards until ctx is done.
func (mgr *Manager) Run(ctx context.Context) {
	ctx = storage.WithPriority(ctx, storage.PriorityLease)
	mgr.startedAt = time.Now()
	timer := time.NewTimer(0)
	defer timer.Stop()
	// On exit, stop reporting this node as cut off from the cluster. The next Manager reports only changes, so it would
	// never clear that state itself.
	defer mgr.setCutOff(false)
	for {
		select {
		case <-ctx.Done():
			return
		case <-mgr.wake:
		case <-timer.C:
			mgr.updates.mu.Lock()
			mgr.updates.tableChanged = true
			mgr.updates.mu.Unlock()
		}
		timer.Reset(mgr.reconcile(ctx))
	}
}

// reconcile brings the running shards in line with the ownership table, and returns the delay until the next call.
func (mgr *Manager) reconcile(ctx context.Context) time.Duration {
	topology, changed := mgr.takeUpdates()
	if topology == nil {
		return readInterval
	}
	before := mgr.version
	if changed || mgr.table == nil {
		if err := mgr.readTable(ctx); err != nil {
			return mgr.retryAfter(ctx, "read", err)
		}
	}
	if mgr.idle && mgr.complete && mgr.version == before {
		if time.Since(mgr.lastBusy) < alertTime || mgr.expectsShards() {
			return readInterval
		}
		return idleReadInterval
	}
	mgr.idle = false
	mgr.lastBusy = time.Now()
	view, recheck := mgr.view(ctx, topology)
	recheck = mgr.addHandovers(view, topology) || recheck
	mgr.applyTable(view)
	plan, wanted := mgr.shards.plan(mgr.table, view)
	if wanted {
		before := mgr.table
		if err := mgr.writeTable(ctx, plan); err != nil {
			return mgr.retryAfter(ctx, "write", err)
		}
		mgr.applyTable(view)
		mgr.hint(ctx, topology, before, view)
		// The write may have released a shard that now belongs on this node again, so check whether another write is needed.
		_, wanted = mgr.shards.plan(mgr.table, view)
	}
	if !mgr.complete && (!mgr.expectsShards() || time.Since(mgr.startedAt) >= maxStartWait) {
		mgr.complete = true
		mgr.cfg.Order(Orders{Complete: true})
	}
	if recheck || !mgr.complete {
		return leaseCheckInterval
	}
	mgr.idle = !wanted
	return readInterval
}

// expectsShards reports whether any shard is being handed off to this node.
func (mgr *Manager) expectsShards() bool {
	return slices.ContainsFunc(mgr.table, func(row Row) bool { return row.Next == mgr.cfg.Self })
}

func (mgr *Manager) takeUpdates() (topology *placement.Topology, changed bool) {
	mgr.updates.mu.Lock()
	defer mgr.updates.mu.Unlock()
	for _, f := range mgr.updates.finished {
		mgr.shards.finished(f.shard, f.number)
	}
	topology = mgr.updates.topology
	changed = mgr.updates.tableChanged
	hasUpdates := mgr.updates.topologyChanged || len(mgr.updates.finished)+len(mgr.updates.handovers) > 0
	mgr.idle = mgr.idle && !hasUpdates
	mgr.updates.finished = nil
	mgr.updates.tableChanged = false
	mgr.updates.topologyChanged = false
	return topology, changed
}

// retryAfter returns how long to wait after a store error before reading the table again.
func (mgr *Manager) retryAfter(ctx context.Context, op string, err error) time.Duration {
	mgr.updates.mu.Lock()
	mgr.updates.tableChanged = true
	mgr.updates.mu.Unlock()
	switch storage.KindOf(err) {
	case storage.ErrMismatch, storage.ErrExists, storage.ErrConflict, storage.ErrUnknown:
		mgr.conflicts++
		if mgr.conflicts%maxConflicts != 0 {
			// A conflict means that another node made progress, so retry immediately.
			return 0
		}
		return conflictBackoff
	}
	if ctx.Err() == nil {
		mgr.cfg.Logger.WarnContext(ctx, "failed to access shard ownership table", slog.String("op", op), slog.Any("error", err))
	}
	return errorBackoff
}

func (mgr *Manager) readTable(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	rec, err := mgr.cfg.Records.Get(ctx, Key)
	switch {
	case storage.KindOf(err) == storage.ErrNotFound:
		// No node has written the ownership table yet, so all shards are free.
		mgr.table = make(Table, mgr.cfg.Shards)
		mgr.record = nil
		mgr.version = ""
	case err != nil:
		return err
	case rec.Version != mgr.version || mgr.table == nil:
		t, record, err := decode(rec.Body, mgr.cfg.Shards)
		if err != nil {
			return err
		}
		mgr.table = t
		mgr.record = record
		mgr.version = rec.Version
		mgr.cfg.Changed(t)
	}
	mgr.read = time.Now()
	mgr.unreadSince.Store(nil)
	return nil
}

// writeTable saves the new ownership table. If the outcome of the write is unknown, the next read reveals it.
func (mgr *Manager) writeTable(ctx context.Context, plan Table) error {
	body, record, err := encode(plan, mgr.record)
	if err != nil {
		return err
	}
	version, err := write(ctx, mgr.cfg.Records, Key, body, mgr.version)
	if err != nil {
		return err
	}
	mgr.table = plan
	mgr.record = record
	mgr.version = version
	mgr.cfg.Changed(plan)
	return nil
}

func (mgr *Manager) applyTable(v *view) {
	if o := mgr.shards.apply(mgr.table, v); len(o.Begin)+len(o.Finish)+len(o.Stop) > 0 {
		mgr.cfg.Order(o)
	}
}
