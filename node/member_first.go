package node

import (
	"log/slog"
	"slices"
	"time"

	"godwit/actors"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/node/statestore"
	recordpb "godwit/protos/godwit/record/v1"
)

// A node whose seeds do not respond is either the first, or kept from the others by late DNS or a firewall. The
// leases tell which. In the second case the node works as it would in a partition, but is not ready, so that a rollout
// does not stop the next node. It waits only for nodes that have started before it, so that two never wait for each other.

// apartInterval is how often a node that is apart checks whether the others still run.
const apartInterval = 10 * time.Second

// findEarlierNodes lets a node that has met no other become ready as soon as no earlier node runs.
func (m *member) findEarlierNodes(incarnation string) {
	n := m.node
	isFirst := func(runs func(*recordpb.Lease) bool) bool {
		leases, err := statestore.MemberLeases(m.running, n.records)
		return err == nil && !slices.ContainsFunc(leases, func(l *recordpb.Lease) bool { return l.GetIncarnation() < incarnation && runs(l) })
	}
	// Most first nodes find no lease at all, and need not watch one.
	if !n.readiness.apart.Load() || isFirst(func(*recordpb.Lease) bool { return true }) {
		n.readiness.apart.Store(false)
		return
	}
	m.loops.Go(panics.Guard(m.running, func() {
		for n.readiness.apart.Load() && !isFirst(m.runsApart) {
			if retry.Sleep(m.running, apartInterval) != nil {
				return
			}
		}
		n.readiness.apart.Store(false)
	}))
}

// runsApart reports whether a node renews its lease although this node has not met it. After a kill of all nodes,
// that takes until the lease has expired.
func (m *member) runsApart(lease *recordpb.Lease) bool {
	held, _ := actors.LeaseIsHeld(m.running, m.node.records, lease) // it fails only when this node stops
	if held && m.node.readiness.apart.Load() {
		m.node.cfg.Logger.Warn("the node is not ready, because it cannot join a node that runs: check --join, DNS, the gossip port and the gossip key",
			slog.String("node", lease.GetNode()), slog.String("addr", lease.GetGossipAddr()))
	}
	return held
}
