package ownership

import (
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

// defaultLeaseTimeout applies to leases that do not specify an expiry.
const defaultLeaseTimeout = 10 * time.Second

// SetTimeout sets a lease's expiry. timeout is how long the node may keep working without renewing the lease.
func SetTimeout(lease *recordpb.Lease, timeout time.Duration) {
	lease.Expiry = durationpb.New(timeout * 3 / 2)
}

// expiry returns how long a lease must go without renewal before it may be revoked. By then, its node has suspended its
// jobs.
func expiry(lease *recordpb.Lease) time.Duration {
	if lease.GetExpiry() != nil {
		return lease.GetExpiry().AsDuration()
	}
	return defaultLeaseTimeout * 3 / 2
}

// leases holds the observed leases of other nodes. Clocks on different nodes are never compared; all that matters is
// how long this node has observed a lease without a renewal.
type leases map[string]*observedLease

// observedLease is the most recently read state of another node's lease.
type observedLease struct {
	// Lease is nil if the lease is missing or invalid.
	Lease   *recordpb.Lease
	Version storage.Version
	// unchangedSince is when the lease's latest renewal was first observed. readAt and readEnd are the start and end
	// times of the latest read.
	unchangedSince, readAt, readEnd time.Time
}

// belongsTo reports whether the lease was read and is that of the given incarnation. l may be nil.
func (l *observedLease) belongsTo(o Owner) bool {
	return l != nil && l.Lease.GetIncarnation() == o.Incarnation
}

// observe records a read of a node's lease, given the read's start and end times. The lease's expiry countdown restarts
// after a gap in observations, because the store may have been unavailable to the owner during the gap. It also
// restarts when a lease stops being idle, because an idle owner had no reason to renew it.
func (l leases) observe(node string, now observedLease, began, ended time.Time) {
	now.unchangedSince = ended
	now.readAt = began
	now.readEnd = ended
	last := l[node]
	unrenewed := last != nil && last.sameRenewal(&now) && !last.Lease.GetIdle()
	if unrenewed && began.Sub(last.readEnd) < expiry(now.Lease)/2 {
		now.unchangedSince = last.unchangedSince
	}
	l[node] = &now
}

// sameRenewal reports whether two reads saw the same renewal, meaning that the lease's owner did not write it in
// between. Other nodes may still have modified it.
func (o *observedLease) sameRenewal(other *observedLease) bool {
	if o.Lease == nil || other.Lease == nil {
		return o.Version == other.Version
	}
	return o.Lease.GetIncarnation() == other.Lease.GetIncarnation() && o.Lease.GetRenewals() == other.Lease.GetRenewals()
}

// evidence holds what a node knows about a shard owner that may be dead, apart from the owner's lease.
type evidence struct {
	// Known is a time at which the owner's process is known to have existed. A lease that was read before then may
	// belong to an earlier process.
	Known time.Time
	// Refused is true if the owner's port used to accept connections and now refuses them.
	Refused bool
	// Late is the last time this node's own lease renewal was overdue. The owner's lease is given its full timeout from
	// then on, because the store may have been unavailable to the owner too.
	Late time.Time
}

// decision is the action to take for a shard owner that may be dead.
type decision int

const (
	// wait means that the owner may be alive.
	wait decision = iota
	// wake means that the owner has stopped renewing its lease because it is idle, so it may be alive or dead. To find
	// out, the caller must replace the lease with the result of [Woken]. A live owner notices the change and renews the
	// lease.
	wake
	// revoke means that the lease must be replaced with the result of [Revoked]. If that write succeeds, the owner is
	// considered dead.
	revoke
	// Ended means that the lease was released or revoked, or now belongs to a newer incarnation of the node.
	Ended
)

// judge decides what to do about a suspected incarnation. Any resulting lease write must be conditional on the observed
// version.
func (l leases) judge(o Owner, e evidence) decision {
	seen := l[o.Node]
	switch {
	case seen == nil:
		return wait
	case seen.Lease != nil && seen.Lease.GetIncarnation() != o.Incarnation:
		if seen.readAt.Before(e.Known) {
			// This node may have read the lease, then the other node restarted and acquired shards, and then this node
			// read the table. The lease then names an older incarnation than the table does. Treating the owner as dead
			// would take shards from a running node, so the lease must be reread. See
			// TestLeaseReadBeforeTheTableEndsNoOwner.
			return wait
		}
		return Ended
	case seen.Lease.GetReleased():
		return Ended
	case e.Refused && !seen.Lease.GetPortRefused():
		// A port that starts refusing connections usually means that the process died, so revoke the lease without
		// waiting for it to expire. A firewall can cause the same symptom on a live node, which would then lose its
		// lease and its jobs over and over. To prevent that, the revocation sets PortRefused, which a live node keeps
		// in its later leases and which disables this shortcut. See TestMisleadingRefusal in package systemtest.
		return revoke
	case seen.Lease.GetIdle():
		// An idle owner does not renew its lease, so the lease looks the same whether the owner is alive or dead.
		// Revoking it immediately would take shards from a live node, and waiting would leave a dead node's shards
		// unserved forever. Clearing the idle flag makes a live owner renew and lets a dead owner's lease expire. See
		// TestIdleLeaseIsWokenAndThenExpires.
		return wake
	case min(seen.readAt.Sub(seen.unchangedSince), seen.readAt.Sub(e.Late)) >= expiry(seen.Lease):
		// The lease has expired. Only the time since our own lease was last overdue counts, because no node can renew
		// while the store is rejecting all writes. Otherwise the first node to recover would revoke the leases of
		// healthy nodes and interrupt their transfers. See the case "outage counts" in TestBrokenRulesAreFound.
		return revoke
	}
	return wait
}

// Woken returns a copy of an idle lease with the idle flag cleared, so that it can expire.
func Woken(lease *recordpb.Lease) *recordpb.Lease {
	woken := proto.CloneOf(lease)
	woken.Idle = false
	return woken
}

// Revoked returns a copy of o's lease that is marked as revoked by the given node. lease may be nil. refused is true if
// the owner's port refused connections.
func Revoked(lease *recordpb.Lease, o Owner, by string, refused bool) *recordpb.Lease {
	revoked := &recordpb.Lease{Node: o.Node, Incarnation: o.Incarnation}
	proto.Merge(revoked, lease)
	revoked.Released = true
	revoked.RevokedBy = by
	revoked.RevokeTime = timestamppb.Now()
	revoked.PortRefused = refused || lease.GetPortRefused()
	return revoked
}
