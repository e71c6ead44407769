package ownership

import (
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

const (
	// defaultLeaseTimeout applies to leases that do not specify a timeout.
	defaultLeaseTimeout = 10 * time.Second
	// neverExpires is the value written to a lease's Timeout field, which older versions read. Those versions take the
	// shards of an expired lease without revoking it. If they saw the real timeout, this node could later renew its
	// lease and resume jobs in shards that it had lost.
	neverExpires = 365 * 24 * time.Hour
)

// SetTimeout sets the Timeout and Expiry of a lease. timeout is how long the lease's node keeps
// working without a renewal.
func SetTimeout(lease *recordpb.Lease, timeout time.Duration) {
	lease.Timeout = durationpb.New(neverExpires)
	lease.Expiry = durationpb.New(timeout * 3 / 2)
}

// expiry returns how long a lease must go without renewal before it may be revoked. By then, its node has suspended its
// jobs.
func expiry(lease *recordpb.Lease) time.Duration {
	switch {
	case lease.GetExpiry() != nil:
		return lease.GetExpiry().AsDuration()
	case lease.GetTimeout() != nil:
		return lease.GetTimeout().AsDuration() * 3 / 2
	}
	return defaultLeaseTimeout * 3 / 2
}

// leases holds the observed leases of other nodes. Clocks on different nodes are never compared; all that matters is
// how long this node has observed a lease without a renewal.
type leases map[string]*observedLease

// observedLease is a node's lease as last read.
type observedLease struct {
	// Lease is nil if the lease is missing or invalid.
	Lease   *recordpb.Lease
	Version storage.Version
	// unchangedSince is when this renewal was first seen. readAt and readEnd are the start and end of the latest read.
	unchangedSince, readAt, readEnd time.Time
}

// observe adds a lease that was read between began and ended. The time without a renewal restarts at zero
// after a gap in the observation, because the store may have been unavailable to the owner during the gap. It
// also restarts when an idle lease is woken, because an idle owner has had no reason to renew.
func (l leases) observe(node string, now observedLease, began, ended time.Time) {
	now.unchangedSince = ended
	now.readAt = began
	now.readEnd = ended
	last := l[node]
	if last != nil && last.sameRenewal(&now) && !last.Lease.GetIdle() && began.Sub(last.readEnd) < expiry(now.Lease)/2 {
		now.unchangedSince = last.unchangedSince
	}
	l[node] = &now
}

// sameRenewal reports whether two reads saw the same renewal, meaning that the lease's own node did not write it in
// between. Other nodes may have.
func (o *observedLease) sameRenewal(other *observedLease) bool {
	if o.Lease == nil || other.Lease == nil {
		return o.Version == other.Version
	}
	return o.Lease.GetIncarnation() == other.Lease.GetIncarnation() && o.Lease.GetRenewals() == other.Lease.GetRenewals()
}

// evidence is what a node knows about a suspected owner, apart from its lease.
type evidence struct {
	// Known is a time at which the owner was known to exist.
	Known time.Time
	// Refused is true if the owner's port used to accept connections and now refuses them.
	Refused bool
	// Late is when the observer's own lease was last late. Time before then does not count toward
	// the expiry of the owner's lease, because the store may have been unavailable to the owner
	// too.
	Late time.Time
}

// decision is the next step for a suspected owner.
type decision int

const (
	// wait means that the owner may be alive.
	wait decision = iota
	// wake means that the lease is idle and must be replaced with [Woken]. A live owner notices the
	// change and renews the lease.
	wake
	// revoke means that the lease must be replaced with [Revoked]. If that write succeeds, the owner counts as dead.
	revoke
	// Ended means that the lease is released or revoked, or belongs to a newer incarnation.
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
		// A port that starts refusing connections usually means that the process died, so the takeover does not wait
		// for the lease to expire. A firewall can cause the same symptom on a live node, which would then repeatedly
		// lose its lease and its running jobs. The first revocation therefore sets a flag, which a live node copies
		// into its later leases. See TestMisleadingRefusal in package systemtest.
		return revoke
	case seen.Lease.GetIdle():
		// An idle owner does not renew its lease, so the lease looks the same whether the owner is alive or dead.
		// Revoking it immediately would take shards from a live node, and waiting would leave a dead node's shards
		// unserved forever. Clearing the idle flag makes a live owner renew and lets a dead owner's lease expire. See
		// TestIdleLeaseIsWokenAndThenExpires.
		return wake
	case min(seen.readAt.Sub(seen.unchangedSince), seen.readAt.Sub(e.Late)) >= expiry(seen.Lease):
		// The lease expired. Only the time since e.Late counts, because no lease is renewed while the store rejects
		// writes from all nodes. The first node to recover would otherwise revoke the leases of healthy nodes and
		// interrupt their transfers. See the case "outage counts" in TestBrokenRulesAreFound.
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

// Revoked returns a copy of o's lease, marked as revoked by the node named by. lease may be nil. refused is true if the
// owner's port refused connections.
func Revoked(lease *recordpb.Lease, o Owner, by string, refused bool) *recordpb.Lease {
	revoked := &recordpb.Lease{Node: o.Node, Incarnation: o.Incarnation}
	proto.Merge(revoked, lease)
	revoked.Released = true
	revoked.RevokedBy = by
	revoked.RevokeTime = timestamppb.Now()
	revoked.PortRefused = refused || lease.GetPortRefused()
	return revoked
}
