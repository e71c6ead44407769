package ownership

import (
	"context"
	"fmt"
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

// recentRead is how long after a read a lease need not be read again.
const recentRead = time.Second

// Nodes reads and revokes the leases of other nodes. It is safe for concurrent use.
type Nodes struct {
	// Self is the name of this node.
	Self string
	// Records is the store of leases, Prefix the prefix of their keys.
	Records storage.RecordStore
	Prefix  string
	// Own is the lease of this node; nil if it has none.
	Own OwnLease
	// Logger may be nil.
	Logger *slog.Logger

	// checks lets the records of a takeover, which are loaded in parallel, share one read of a lease.
	checks singleflight.Group

	mu     sync.Mutex
	leases leases
	// ended are incarnations that have certainly ended.
	ended map[Owner]bool
}

// OwnLease is the lease of the observing node.
type OwnLease interface {
	// Wake ends or postpones the idle state of the lease.
	Wake()
	// LastLate returns when the lease was last late, the zero time if never.
	LastLate() time.Time
}

// maxEnded limits the size of Nodes.ended.
const maxEnded = 1000

// Resolve reports whether an incarnation has certainly ended. It reads the incarnation's lease, and
// wakes or revokes the lease when that is due. After an error of the store the incarnation counts
// as alive.
func (n *Nodes) Resolve(ctx context.Context, o Owner, e evidence) bool {
	if decision, seen := n.judge(o, e); decision == Ended && time.Since(seen.readEnd) < recentRead {
		return true
	}
	if n.Own != nil {
		// An idle node writes nothing, so it would not notice that the store refuses all writes, and would
		// blame the owner for the missing renewals; see evidence.Late.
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

// judge returns the verdict on an incarnation, and the lease on which the verdict is based.
func (n *Nodes) judge(o Owner, e evidence) (decision, *observedLease) {
	if n.Own != nil {
		e.Late = n.Own.LastLate()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leases.judge(o, e), n.leases[o.Node]
}

// read reads and observes the lease of a node. After an error it forgets the earlier reads, so that the time
// in which the store is unavailable does not count toward the expiry of the lease.
func (n *Nodes) read(ctx context.Context, node string) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	began := time.Now()
	now, err := readLease(ctx, n.Records, n.Prefix+node)
	if err == nil {
		n.observe(node, now, began)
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

// replace writes the lease of another node if the lease still has the old version. If the write
// fails or its outcome is unknown, replace reads the lease again and returns false.
func (n *Nodes) replace(ctx context.Context, node string, lease *recordpb.Lease, old storage.Version) bool {
	began := time.Now()
	body, err := proto.Marshal(lease)
	var version storage.Version
	if err == nil {
		version, err = write(ctx, n.Records, n.Prefix+node, body, old)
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

// readLease reads the lease with a key.
func readLease(ctx context.Context, store storage.RecordStore, key string) (observedLease, error) {
	rec, err := store.Get(ctx, key)
	switch {
	case storage.KindOf(err) == storage.ErrNotFound:
		return observedLease{}, nil
	case err != nil:
		return observedLease{}, fmt.Errorf("read lease: %w", err)
	}
	lease := &recordpb.Lease{}
	if proto.Unmarshal(rec.Body, lease) != nil {
		lease = nil
	}
	return observedLease{Lease: lease, Version: rec.Version}, nil
}

// usesOwners reports whether an incarnation follows the table of owners, that is, works only on the
// shards that the table assigns to it. The result is based on the incarnation's lease as last read.
func (n *Nodes) usesOwners(o Owner) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	seen := n.leases[o.Node]
	return seen != nil && seen.Lease.GetUsesOwners() && seen.Lease.GetIncarnation() == o.Incarnation
}

// Member builds a member from the lease of an owner that gossip does not know. It returns nil if
// the lease was not read or belongs to a different incarnation.
func (n *Nodes) Member(o Owner) *placement.Member {
	n.mu.Lock()
	defer n.mu.Unlock()
	seen := n.leases[o.Node]
	if seen == nil || seen.Lease.GetIncarnation() != o.Incarnation || seen.Lease.GetReleased() {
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
	case seen != nil && seen.Lease.GetIncarnation() == o.Incarnation && e.Known.Sub(seen.readAt) < recentRead:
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

// wasRevoked reports whether the lease of an incarnation is revoked. It reads the lease unless it has
// done so since the given time, or knows that the incarnation has ended.
func (n *Nodes) wasRevoked(ctx context.Context, o Owner, since time.Time) bool {
	e := evidence{Known: since}
	decision, seen := n.judge(o, e)
	if decision != Ended && (seen == nil || seen.readAt.Before(since)) {
		_, _, _ = n.checks.Do(o.Node, func() (any, error) {
			n.read(ctx, o.Node)
			return nil, nil
		})
		_, seen = n.judge(o, e)
	}
	return seen != nil && seen.Lease.GetIncarnation() == o.Incarnation && seen.Lease.GetRevokedBy() != ""
}

// IsHeld reports whether a running process holds a lease that was just read. It watches the lease until
// its owner renews it, or until it has expired and is revoked. It fails only if ctx ends.
func IsHeld(ctx context.Context, store storage.RecordStore, lease *recordpb.Lease) (bool, error) {
	o := Owner{lease.GetNode(), lease.GetIncarnation()}
	n := &Nodes{Self: o.Node, Records: store, Prefix: LeasePrefix}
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
