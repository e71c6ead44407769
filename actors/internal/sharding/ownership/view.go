package ownership

import (
	"context"
	"slices"
	"sync"

	"godwit/cluster/placement"
	"godwit/internal/panics"
	"godwit/internal/retry"
)

// view returns the current input for heldShards.plan. It examines the leases of owners that are not alive
// according to gossip. If there are such owners, recheck is true, and the view must be refreshed soon even if
// nothing changes.
func (mgr *Manager) view(ctx context.Context, t *placement.Topology) (v *view, recheck bool) {
	ended := map[Owner]bool{Nobody: false, mgr.cfg.Self: false}
	var suspects []Owner
	for _, row := range mgr.table {
		for _, o := range []Owner{row.Owner, row.Next} {
			if _, known := ended[o]; known {
				continue
			}
			ended[o] = false
			if !isAlive(t, o) {
				suspects = append(suspects, o)
			}
		}
	}
	var unconnected []Owner
	for i, hasEnded := range mgr.resolve(ctx, t, suspects) {
		o := suspects[i]
		ended[o] = hasEnded
		m := member(t, o)
		connected := m != nil && m.Reachable()
		if !hasEnded && !connected {
			unconnected = append(unconnected, o)
		}
	}
	others := mgr.probe(ctx, t, unconnected)
	t = withCutOff(t, others.cutOff)

	self := t.Member(mgr.cfg.Self.Node)
	retains := self != nil && t.Retains(self)
	leaving := self == nil || self.IsDraining() || (self.Cordoned && !retains)
	sidelined := map[string]bool{}
	ineligible := map[Owner]bool{}
	eligible := placement.Eligible(t.Members)
	for _, m := range t.Members {
		sidelined[m.Name] = t.Sidelined(&m)
		// A node whose hold or cordon was just lifted may request shards before gossip has told their owners about the
		// change. An owner that granted the request would immediately ask for the shards back, and they would bounce
		// between the nodes until the gossip arrived. See TestShardsWaitUntilTheirOwnerKnowsThatANodeIsBack.
		ineligible[Owner{m.Name, m.Incarnation}] = m.Serves() && !slices.Contains(eligible, m)
	}
	return &view{
		Proposed:   mgr.proposal(t),
		Ended:      func(o Owner) bool { return ended[o] },
		Successors: successors(mgr.table, func(o Owner) bool { return isAlive(t, o) }),
		// A cordoned node keeps running jobs if no other node is available. In that case it acquires free shards but
		// does not request any from other nodes. Also never request shards from an owner that has lost access to the
		// state store; otherwise the first node to recover from a cluster-wide outage would request everyone else's
		// shards.
		Releases: func(o Owner) bool {
			return !retains && (others.cutOff[o] || (serves(t, o) && member(t, o).Impairment != placement.NoStore))
		},
		Barred: func(o Owner) bool { return others.silent[o] || sidelined[o.Node] || ineligible[o] },
		Yields: func(int) bool { return leaving || mgr.cutOff },
	}, len(suspects) > 0
}

// member returns the topology member with o's node name and incarnation ID, or nil.
func member(t *placement.Topology, o Owner) *placement.Member {
	if m := t.Member(o.Node); m != nil && m.Incarnation == o.Incarnation {
		return m
	}
	return nil
}

// serves reports whether an incarnation is reachable according to gossip.
func serves(t *placement.Topology, o Owner) bool {
	m := member(t, o)
	return m != nil && m.Serves()
}

// isAlive reports whether gossip shows an incarnation as reachable and connected to the state store. Such an owner's
// lease is not checked.
func isAlive(t *placement.Topology, o Owner) bool {
	m := member(t, o)
	return m != nil && m.Reachable() && m.Impairment != placement.NoStore
}

// resolve reports which of the suspected owners are dead.
func (mgr *Manager) resolve(ctx context.Context, t *placement.Topology, suspects []Owner) []bool {
	ended := make([]bool, len(suspects))
	var all sync.WaitGroup
	for i, o := range suspects {
		m := member(t, o)
		e := evidence{Known: mgr.read, Refused: m != nil && m.Gone}
		all.Go(panics.Guard(ctx, func() { ended[i] = mgr.cfg.Nodes.Resolve(ctx, o, e) }))
	}
	all.Wait()
	return ended
}

// hint notifies the members affected by a table change: the owners of shards that this node requested, and the new
// owners of shards that it released or assigned.
func (mgr *Manager) hint(ctx context.Context, t *placement.Topology, before Table, v *view) {
	concerned := map[string]bool{}
	for n, row := range mgr.table {
		switch {
		case row == before[n]:
		case row.Next == mgr.cfg.Self, row.Owner != before[n].Owner && row.Owner != Nobody:
			concerned[row.Owner.Node] = true
		case before[n].Owner == mgr.cfg.Self:
			concerned[v.Proposed[n]] = true
		}
	}
	for _, m := range t.Others(mgr.cfg.Self.Node) {
		if concerned[m.Name] {
			panics.Go(ctx, func() { mgr.sendHint(ctx, m) })
		}
	}
}

// hintAttempts is the maximum number of attempts to notify a member of a table change. An idle member that misses the
// notification does not read the table until idleReadInterval has passed.
const hintAttempts = 4

func (mgr *Manager) sendHint(ctx context.Context, to placement.Member) {
	for range hintAttempts {
		attempt, cancel := context.WithTimeout(ctx, requestTimeout)
		err := mgr.cfg.Hint(attempt, to)
		cancel()
		if err == nil || retry.Sleep(ctx, leaseCheckInterval) != nil {
			return
		}
	}
}

// proposal returns the default owner of each shard according to rendezvous hashing. The result is cached per topology,
// because it takes one hash per shard and member, and is needed again after every write conflict.
func (mgr *Manager) proposal(t *placement.Topology) []string {
	if mgr.proposedFor != t {
		mgr.proposed = placement.Table(t.Members, mgr.cfg.Shards)
		mgr.proposedFor = t
	}
	return mgr.proposed
}
