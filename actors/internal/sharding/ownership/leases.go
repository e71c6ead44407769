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
	// defaultLeaseTimeout is the timeout of leases that have none.
	defaultLeaseTimeout = 10 * time.Second
	// neverExpires is the value of Timeout, the field of a lease that older versions read. Those versions
	// take the shards of an expired lease without revoking it. If they saw the real timeout, this node could
	// renew its lease afterwards and resume work on shards that it has lost.
	neverExpires = 365 * 24 * time.Hour
)

// SetTimeout sets the Timeout and Expiry of a lease. timeout is how long the lease's node keeps
// working without a renewal.
func SetTimeout(lease *recordpb.Lease, timeout time.Duration) {
	lease.Timeout = durationpb.New(neverExpires)
	lease.Expiry = durationpb.New(timeout * 3 / 2)
}

// expiry returns how long a lease must be without a renewal before it may be revoked. By then its
// node has suspended its work.
func expiry(lease *recordpb.Lease) time.Duration {
	switch {
	case lease.GetExpiry() != nil:
		return lease.GetExpiry().AsDuration()
	case lease.GetTimeout() != nil:
		return lease.GetTimeout().AsDuration() * 3 / 2
	}
	return defaultLeaseTimeout * 3 / 2
}

// leases has the observed leases of other nodes. Clocks of different nodes are never compared; all
// that matters is how long this node has observed a lease without a renewal.
type leases map[string]*observedLease

// observedLease is the lease of a node as last read.
type observedLease struct {
	// Lease is nil if there is none or it is invalid.
	Lease   *recordpb.Lease
	Version storage.Version
	// unchangedSince is when this renewal was first read; the last read lasted from readAt to
	// readEnd.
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

// sameRenewal reports whether the lease's own node did not write it between two reads. Other nodes
// may have written it.
func (o *observedLease) sameRenewal(other *observedLease) bool {
	if o.Lease == nil || other.Lease == nil {
		return o.Version == other.Version
	}
	return o.Lease.GetIncarnation() == other.Lease.GetIncarnation() && o.Lease.GetRenewals() == other.Lease.GetRenewals()
}

// evidence is a node's knowledge about a suspected owner, apart from the owner's lease.
type evidence struct {
	// Known is a time at which the owner was known to exist.
	Known time.Time
	// Refused means that the owner's port accepted connections earlier, and now refuses them.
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
	// revoke means that the lease must be replaced with [Revoked]. If that write succeeds, the
	// owner has ended.
	revoke
	// Ended means that the lease is released or revoked, or belongs to a newer incarnation.
	Ended
)

// judge returns the verdict on an incarnation. Writes of its lease must be conditional on the
// observed version.
func (l leases) judge(o Owner, e evidence) decision {
	seen := l[o.Node]
	switch {
	case seen == nil:
		return wait
	case seen.Lease != nil && seen.Lease.GetIncarnation() != o.Incarnation:
		if seen.readAt.Before(e.Known) {
			// This node read the lease, then the other node restarted and acquired shards, and then this node
			// read the table. The lease names a different incarnation than the table, but the older one.
			// Taking that for the end of the owner would take shards from a running node, so the lease must
			// be read again. TestLeaseReadBeforeTheTableEndsNoOwner shows this.
			return wait
		}
		return Ended
	case seen.Lease.GetReleased():
		return Ended
	case e.Refused && !seen.Lease.GetPortRefused():
		// A port that starts to refuse connections usually means that the process has died, so the takeover
		// need not wait for the expiry. A firewall can cause the same refusal at a live node, which would
		// then lose its lease and its running work again and again. The first revocation therefore leaves a
		// mark, which a live node copies into its later leases. TestMisleadingRefusal in package systemtest
		// shows this.
		return revoke
	case seen.Lease.GetIdle():
		// An idle owner does not renew its lease, so its lease looks the same whether it is alive or dead.
		// Revoking the lease at once would take shards from a live node, and waiting would leave the shards
		// of a dead node unserved forever. Clearing the idle mark makes a live owner renew, and lets the
		// lease of a dead one expire. TestIdleLeaseIsWokenAndThenExpires shows this.
		return wake
	case min(seen.readAt.Sub(seen.unchangedSince), seen.readAt.Sub(e.Late)) >= expiry(seen.Lease):
		// The lease has expired. Only the time since e.Late counts. When the store refuses the writes of all
		// nodes for a while, no lease is renewed. The first node to recover would otherwise revoke the leases
		// of healthy nodes and interrupt their transfers. The case "outage counts" of TestBrokenRulesAreFound
		// shows this.
		return revoke
	}
	return wait
}

// Woken returns a copy of an idle lease that expires like any other.
func Woken(lease *recordpb.Lease) *recordpb.Lease {
	woken := proto.CloneOf(lease)
	woken.Idle = false
	return woken
}

// Revoked returns a copy of the lease of o, marked as revoked by the node named by. lease may be
// nil. refused means that the owner's port refused connections.
func Revoked(lease *recordpb.Lease, o Owner, by string, refused bool) *recordpb.Lease {
	revoked := &recordpb.Lease{Node: o.Node, Incarnation: o.Incarnation}
	proto.Merge(revoked, lease)
	revoked.Released = true
	revoked.RevokedBy = by
	revoked.RevokeTime = timestamppb.Now()
	revoked.PortRefused = refused || lease.GetPortRefused()
	return revoked
}
