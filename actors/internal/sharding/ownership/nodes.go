package ownership

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
	"google.golang.org/protobuf/proto"

	"godwit/cluster/placement"
	"godwit/internal/retry"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

// recentRead is how long a lease is cached after it is read.
const recentRead = time.Second

// Nodes reads and revokes the leases of other nodes. It is safe for concurrent use.
type Nodes struct {
	// Self is the name of this node.
	Self string
	// Records is the store that holds the leases.
	Records storage.RecordStore
	// Own is this node's lease, or nil if it has none.
	Own OwnLease
	// Logger may be nil.
	Logger *slog.Logger

	// checks deduplicates concurrent lease reads, since a takeover loads its records in parallel.
	checks singleflight.Group

	mu     sync.Mutex
	leases leases
	// ended is the set of node incarnations that are known to have ended.
	ended map[Owner]bool
}

// OwnLease is the interface to this node's own lease.
type OwnLease interface {
	// Wake takes the lease out of the idle state, or resets its inactivity timer.
	Wake()
	// LastLate returns the last time at which the lease renewal was overdue, or the zero time if it never was.
	LastLate() time.Time
}

// maxEnded limits the size of Nodes.ended.
const maxEnded = 1000

// Resolve reports whether a node incarnation has definitely ended, based on its lease. If necessary, it clears the
// lease's idle flag so that it can expire, or revokes it. On a store error, the incarnation is assumed to be alive.
func (n *Nodes) Resolve(ctx context.Context, o Owner, e evidence) bool {
	if decision, seen := n.judge(o, e); decision == Ended && time.Since(seen.readEnd) < recentRead {
		return true
	}
	if n.Own != nil {
		// Resume renewing our own lease. An idle node writes nothing, so it would not notice that the store is
		// rejecting all writes, and would blame the other node for the missing renewals; see evidence.Late.
		n.Own.Wake()
	}
	ctx = storage.WithPriority(ctx, storage.PriorityLease)
	n.read(ctx, o.Node)
	switch decision, seen := n.judge(o, e); decision {
	case wake:
		n.replace(ctx, o.Node, Woken(seen.Lease), seen.Version)
	case revoke:
		if n.replace(ctx, o.Node, Revoked(seen.Lease, o, n.Self, e.Refused), seen.Version) && n.Logger != nil {
			n.Logger.WarnContext(ctx, "lease revoked", slog.String("node", o.Node), slog.Bool("port_refused", e.Refused))
		}
	}
	decision, _ := n.judge(o, e)
	return decision == Ended
}

// judge decides what to do about a shard owner that may be dead. It also returns the lease on which the decision is
// based.
func (n *Nodes) judge(o Owner, e evidence) (decision, *observedLease) {
	if n.Own != nil {
		e.Late = n.Own.LastLate()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leases.judge(o, e), n.leases[o.Node]
}

// read reads a node's lease and records the observation. On error it discards earlier observations, so that a store
// outage does not count toward the lease's expiry.
func (n *Nodes) read(ctx context.Context, node string) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	began := time.Now()
	lease, version, err := ReadLeaseRecord(ctx, n.Records, node)
	if err == nil {
		n.observe(node, observedLease{Lease: lease, Version: version}, began)
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.leases, node)
}

func (n *Nodes) observe(node string, now observedLease, began time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.leases == nil {
		n.leases = leases{}
	}
	n.leases.observe(node, now, began, time.Now())
}

// replace overwrites another node's lease, provided that its version has not changed. If the write fails or its outcome
// is unknown, replace rereads the lease and returns false.
func (n *Nodes) replace(ctx context.Context, node string, lease *recordpb.Lease, old storage.Version) bool {
	began := time.Now()
	body, err := proto.Marshal(lease)
	var version storage.Version
	if err == nil {
		version, err = write(ctx, n.Records, key(node), body, old)
	}
	if err != nil {
		n.read(ctx, node)
		return false
	}
	n.observe(node, observedLease{Lease: lease, Version: version}, began)
	return true
}

// write replaces the old version of a record, or creates the record if old is empty.
func write(ctx context.Context, store storage.RecordStore, key string, body []byte, old storage.Version) (storage.Version, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if old == "" {
		return store.Create(ctx, key, body)
	}
	return store.CompareAndSwap(ctx, key, body, old)
}

// usesOwners reports whether an incarnation follows the ownership table, running only the shards assigned to it. The
// result is based on the incarnation's lease as last read.
func (n *Nodes) usesOwners(o Owner) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	seen := n.leases[o.Node]
	return seen.belongsTo(o) && seen.Lease.GetUsesOwners()
}

// Member builds a cluster member from the lease of a shard owner that gossip does not know about. It returns nil if the
// lease has not been read, was released, or belongs to a different incarnation of the node.
func (n *Nodes) Member(o Owner) *placement.Member {
	n.mu.Lock()
	defer n.mu.Unlock()
	seen := n.leases[o.Node]
	if !seen.belongsTo(o) || seen.Lease.GetReleased() {
		return nil
	}
	return &placement.Member{
		Name:        o.Node,
		Incarnation: o.Incarnation,
		RemoteAddr:  seen.Lease.GetRemoteAddr(),
		State:       placement.Alive,
	}
}

// checkEnded is like Resolve, but for frequent calls: it reads a lease at most once per second.
func (n *Nodes) checkEnded(ctx context.Context, o Owner) bool {
	e := evidence{Known: time.Now()}
	n.mu.Lock()
	ended := n.ended[o]
	n.mu.Unlock()
	decision, seen := n.judge(o, e)
	switch {
	case ended:
		return true
	case seen.belongsTo(o) && e.Known.Sub(seen.readAt) < recentRead:
		return decision == Ended
	}
	resolved, _, _ := n.checks.Do(o.Node+"/"+o.Incarnation, func() (any, error) { return n.Resolve(ctx, o, e), nil })
	if !resolved.(bool) {
		return false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ended == nil || len(n.ended) >= maxEnded {
		n.ended = map[Owner]bool{}
	}
	n.ended[o] = true
	return true
}

// wasRevoked reports whether a node incarnation's lease has been revoked. It rereads the lease unless it has been read
// since the given time or the incarnation is known to have ended.
func (n *Nodes) wasRevoked(ctx context.Context, o Owner, since time.Time) bool {
	e := evidence{Known: since}
	decision, seen := n.judge(o, e)
	outdated := seen == nil || seen.readAt.Before(since)
	if decision != Ended && outdated {
		_, _, _ = n.checks.Do(o.Node, func() (any, error) {
			n.read(ctx, o.Node)
			return nil, nil
		})
		_, seen = n.judge(o, e)
	}
	return seen.belongsTo(o) && seen.Lease.GetRevokedBy() != ""
}

// IsHeld reports whether the given lease, which must have just been read, is held by a running process. It polls until
// the owner renews the lease, or until the lease expires and is revoked. It fails only if ctx is done.
func IsHeld(ctx context.Context, store storage.RecordStore, lease *recordpb.Lease) (bool, error) {
	o := Owner{lease.GetNode(), lease.GetIncarnation()}
	n := &Nodes{Self: o.Node, Records: store}
	for !n.Resolve(ctx, o, evidence{}) {
		if _, seen := n.judge(o, evidence{}); seen != nil && PositionOf(lease).Before(PositionOf(seen.Lease)) {
			return true, nil
		}
		if err := retry.Sleep(ctx, leaseCheckInterval); err != nil {
			return false, err
		}
	}
	return false, nil
}
