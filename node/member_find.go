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

// The leases in the state store contain the nodes' gossip addresses, so a node needs no seeds. It joins only nodes
// whose leases it has seen renewed, because a dead node's address may belong to another cluster, and a node on a copy
// of a state store must not join the original's nodes.
//
// A node that a firewall separates from the others behaves as in a partition, but is not ready, so that a rollout does
// not proceed to stop the next node. It waits only for nodes that started before it, so that two nodes never wait for
// each other.

// apartInterval is the time between attempts to join the running nodes.
const apartInterval = 10 * time.Second

// findContact returns the gossip address of a running node, or "". Joining before taking a lease lets this node check
// its compatibility with the members, and still exit without affecting them.
func (m *member) findContact(ctx context.Context) (contact string) {
	if len(m.node.cfg.Join) > 0 {
		return ""
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var first sync.Once
	leases, _ := m.unjoinedNodes(ctx) // findOthers retries later
	panics.ForEach(ctx, len(leases), leases, func(_ int, lease *recordpb.Lease) {
		if !m.node.holderIsGone(ctx, lease) && m.isHeld(ctx, lease) {
			first.Do(func() { contact = lease.GetGossipAddr() })
			cancel()
		}
	})
	return contact
}

// findOthers connects to all running nodes. It is called after this node has acquired its lease, so if two nodes start
// at the same time, at least the later one sees the other's lease.
func (m *member) findOthers(incarnation string) {
	// In the common case all running nodes have already been joined, so this node is ready immediately.
	leases, err := m.unjoinedNodes(m.running)
	allJoined := err == nil && len(leases) == 0
	if m.gossip == nil || allJoined {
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

// joinUnjoinedNodes tries to join all running nodes, and reports whether it succeeded. If all nodes were killed, it
// returns once their leases expire.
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

// isHeld watches a lease until it is renewed or expires, and reports whether it was renewed.
func (m *member) isHeld(ctx context.Context, lease *recordpb.Lease) bool {
	held, _ := actors.LeaseIsHeld(ctx, m.node.records, lease) // fails only if ctx is done
	return held
}
