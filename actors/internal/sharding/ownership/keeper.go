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
	// The table is read at each renewal of the node's lease, and whenever another node sends a
	// hint. Because hints can be lost, the table is also polled: every readInterval during the
	// alertTime that follows a change of the topology or the table, and every idleReadInterval
	// otherwise.
	readInterval     = 3 * time.Second
	alertTime        = 10 * time.Second
	idleReadInterval = time.Minute
	// maxStartWait is how long a starting node waits for the shards that it has requested before it sends
	// Orders.Complete.
	maxStartWait = 2 * time.Second
	// leaseCheckInterval is the interval for reading the leases of owners that may have ended.
	leaseCheckInterval = 250 * time.Millisecond
	// errorBackoff is the delay after an error of the store.
	errorBackoff = 500 * time.Millisecond
	// conflictBackoff is the delay after every maxConflicts write conflicts. The other conflicts cause no
	// delay, because each conflict means that another node's write has succeeded.
	conflictBackoff = 20 * time.Millisecond
	maxConflicts    = 5
	// requestTimeout is the timeout of one request to the store.
	requestTimeout = 3 * time.Second
)

// Config is the configuration of a Keeper.
type Config struct {
	Self   Owner
	Shards int
	// Records has the table, Nodes has the leases of its owners.
	Records storage.RecordStore
	Nodes   *Nodes
	// Order receives instructions for shards, Changed each new table. Neither may block.
	Order   func(Orders)
	Changed func(Table)
	// Hint tells another member to read the table, because shards are requested from that member or
	// were given to it.
	Hint func(ctx context.Context, member placement.Member) error
	// CutOff is called with true when this node is cut off from most others, and with false when that ends.
	// It must not block.
	CutOff func(bool)
	Logger *slog.Logger
}

// Keeper acquires and releases shards for one incarnation of a node.
type Keeper struct {
	cfg     Config
	updates updates
	wake    chan struct{}
	// unreadSince is the time since which a change of the table has been waiting to be read, or nil.
	unreadSince atomic.Pointer[time.Time]

	// The following fields are used by Run only.
	shards *heldShards
	// table is the last table from the store, with its record and version; read is when it was
	// read.
	table   Table
	record  *recordpb.Owners
	version storage.Version
	read    time.Time
	// began is when Run started. complete means that Orders.Complete was sent.
	began    time.Time
	complete bool
	// lastBusy is when the Keeper last had work to do.
	lastBusy time.Time
	// proposed has the owners that the hash proposes in the topology proposedFor.
	proposed    []string
	proposedFor *placement.Topology
	// conflicts counts write conflicts.
	conflicts int
	// idle means that nothing is left to do for the current table and topology.
	idle bool
	// giving are the shards that this node gives away, with their recipients.
	giving map[int]Owner
	// contacts has the owners that have not ended but are unreachable according to gossip; see probe.
	contacts map[Owner]*contact
	// cutOff is the last value for Config.CutOff.
	cutOff bool
}

// updates are the changes that Run has not handled yet.
type updates struct {
	mu       sync.Mutex
	topology *placement.Topology
	// topologyChanged means that the topology has changed.
	topologyChanged bool
	finished        []finished
	// tableChanged means that the table in the store may have changed.
	tableChanged bool
	// handovers has the requests from calls of give.
	handovers []handover
}

// finished reports that the work on a shard has ended, as the Orders with this number requested.
type finished struct {
	shard  int
	number uint64
}

// NewKeeper returns a Keeper. It does nothing before Run.
func NewKeeper(cfg Config) *Keeper {
	return &Keeper{cfg: cfg, wake: make(chan struct{}, 1), shards: newHeldShards(cfg.Self, cfg.Shards)}
}

// SetTopology sets the members of the cluster. No shard is acquired before the first call.
func (k *Keeper) SetTopology(t placement.Topology) {
	k.update(func(n *updates) {
		n.topology = &t
		n.topologyChanged = true
	})
}

// tableChanged makes the Keeper read the table again.
func (k *Keeper) tableChanged() {
	k.unreadSince.CompareAndSwap(nil, new(time.Now()))
	k.update(func(n *updates) { n.tableChanged = true })
}

// Finished reports that all work on some shards has ended, as requested by the Orders with this
// number.
func (k *Keeper) Finished(number uint64, shards ...int) {
	k.update(func(n *updates) {
		for _, shard := range shards {
			n.finished = append(n.finished, finished{shard, number})
		}
	})
}

func (k *Keeper) update(change func(*updates)) {
	k.updates.mu.Lock()
	change(&k.updates)
	k.updates.mu.Unlock()
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// Run acquires and releases shards until ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	ctx = storage.WithPriority(ctx, storage.PriorityLease)
	k.began = time.Now()
	timer := time.NewTimer(0)
	defer timer.Stop()
	// The Keeper of the next incarnation assumes that the node is not cut off, and reports only changes.
	// Without this call, the node would stay marked as cut off after the network has recovered.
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

// reconcile handles updates, sends orders and writes the table if this node wants changes. It
// returns the time until the next call.
func (k *Keeper) reconcile(ctx context.Context) time.Duration {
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
		// This node may have just released a shard that the hash proposes for this node. It must then request
		// the shard again, so the Keeper is not idle yet.
		_, wanted = k.shards.plan(k.table, view)
	}
	if !k.complete && (!k.expectsShards() || time.Since(k.began) >= maxStartWait) {
		k.complete = true
		k.cfg.Order(Orders{Complete: true})
	}
	if recheck || !k.complete {
		return leaseCheckInterval
	}
	k.idle = !wanted
	return readInterval
}

// expectsShards reports whether other nodes are about to give shards to this one.
func (k *Keeper) expectsShards() bool {
	return slices.ContainsFunc(k.table, func(row Row) bool { return row.Next == k.cfg.Self })
}

func (k *Keeper) takeUpdates() (topology *placement.Topology, changed bool) {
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

// retryAfter handles an error and returns the time until the next attempt, which reads the table
// again.
func (k *Keeper) retryAfter(ctx context.Context, op string, err error) time.Duration {
	k.updates.mu.Lock()
	k.updates.tableChanged = true
	k.updates.mu.Unlock()
	switch storage.KindOf(err) {
	case storage.ErrMismatch, storage.ErrExists, storage.ErrConflict, storage.ErrUnknown:
		k.conflicts++
		if k.conflicts%maxConflicts != 0 {
			return 0
		}
		return conflictBackoff
	}
	if ctx.Err() == nil {
		k.cfg.Logger.WarnContext(ctx, "who has which shard is not known", slog.String("op", op), slog.Any("error", err))
	}
	return errorBackoff
}

func (k *Keeper) readTable(ctx context.Context) error {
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

// writeTable writes a plan. If the outcome is unknown, the next read of the table shows it.
func (k *Keeper) writeTable(ctx context.Context, plan Table) error {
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

func (k *Keeper) applyTable(v *view) {
	if o := k.shards.apply(k.table, v); len(o.Begin)+len(o.Finish)+len(o.Stop) > 0 {
		k.cfg.Order(o)
	}
}
