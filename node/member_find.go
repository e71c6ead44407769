package node

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"godwit/actors"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/node/statestore"
	recordpb "godwit/protos/godwit/record/v1"
)

// The leases in the state store have the gossip addresses of the nodes, so a node needs no seeds. It joins only
// nodes that it has seen renew their leases. The address of a dead node may belong to another cluster by now,
// and a node on a copy of a state store must not join the nodes of the original.
//
// A node that a firewall keeps from the others works as it would in a partition, but is not ready, so that a rollout
// does not stop the next node. It waits only for nodes that have started before it, so that two never wait for each other.

// apartInterval is the time between attempts to join the nodes that run.
const apartInterval = 10 * time.Second

// findContact returns the gossip address of a node that runs, or "". A node that joins before it has a lease
// is compared with the members, and can still exit without disturbing them.
func (m *member) findContact(ctx context.Context) (contact string) {
	if len(m.node.cfg.Join) > 0 {
		return ""
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var first sync.Once
	leases, _ := m.unjoinedNodes(ctx) // findOthers looks again
	panics.ForEach(ctx, len(leases), leases, func(_ int, lease *recordpb.Lease) {
		if !m.node.holderIsGone(ctx, lease) && m.isHeld(ctx, lease) {
			first.Do(func() { contact = lease.GetGossipAddr() })
			cancel()
		}
	})
	return contact
}

// findOthers joins all nodes that run, after this one has taken its lease. Of two nodes that start together, at
// least the one that has written its lease last reads the lease of the other.
func (m *member) findOthers(incarnation string) {
	// Most nodes find no unjoined node, and are ready at once.
	if leases, err := m.unjoinedNodes(m.running); m.gossip == nil || (err == nil && len(leases) == 0) {
		m.node.readiness.apart.Store(false)
		return
	}
	m.loops.Go(panics.Guard(m.running, func() {
		for !m.joinUnjoinedNodes(incarnation) {
			if retry.Sleep(m.running, apartInterval) != nil {
				return
			}
		}
	}))
}

// joinUnjoinedNodes reports whether it has joined all nodes that run. After a kill of all nodes, it
// returns when their leases have expired.
func (m *member) joinUnjoinedNodes(incarnation string) bool {
	leases, err := m.unjoinedNodes(m.running)
	if err != nil {
		return false
	}
	var missed, missedEarlier atomic.Bool
	panics.ForEach(m.running, len(leases), leases, func(_ int, lease *recordpb.Lease) {
		if !m.isHeld(m.running, lease) {
			return
		}
		if err := m.gossip.Join(lease.GetGossipAddr()); err != nil {
			missed.Store(true)
			missedEarlier.CompareAndSwap(false, lease.GetIncarnation() < incarnation)
			m.node.cfg.Logger.Warn("failed to join a running node: check --advertise, the gossip port and the gossip key",
				slog.String("node", lease.GetNode()), slog.String("addr", lease.GetGossipAddr()), slog.Any("error", err))
		}
	})
	if !missedEarlier.Load() {
		m.node.readiness.apart.Store(false)
	}
	return !missed.Load()
}

// unjoinedNodes returns the leases of the other nodes that are not members.
func (m *member) unjoinedNodes(ctx context.Context) ([]*recordpb.Lease, error) {
	leases, err := statestore.MemberLeases(ctx, m.node.records)
	members := m.others()
	return slices.DeleteFunc(leases, func(lease *recordpb.Lease) bool {
		isHolder := func(other actors.Member) bool { return other.Incarnation == lease.GetIncarnation() }
		return lease.GetNode() == m.node.cfg.Name || slices.ContainsFunc(members, isHolder)
	}), err
}

// isHeld watches a lease until it is renewed or has expired, and reports whether it was renewed.
func (m *member) isHeld(ctx context.Context, lease *recordpb.Lease) bool {
	held, _ := actors.LeaseIsHeld(ctx, m.node.records, lease) // it fails only if ctx ends
	return held
}
