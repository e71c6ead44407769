package ownership

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"godwit/cluster/placement"
	"godwit/internal/panics"
)

// During a network partition, a shard owner may be able to reach the state store even though other nodes cannot reach
// it. It keeps renewing its lease, so the lease cannot be revoked, but requests for its shards fail. The majority side
// therefore uses the ownership table to request the minority's shards, and ignores the minority's own requests. If both
// sides are the same size, no shards move.

const (
	// probeInterval is how often this node probes an owner that it has no connection to. Other members may relay the
	// probe.
	probeInterval = 2 * time.Second
	// cutOffTime is how long an owner must be unresponsive to be considered partitioned. It is longer than the lease
	// expiry, so that a dead owner is never mistaken for a partitioned one.
	cutOffTime = 10 * time.Second
)

// contact tracks the probes to an owner that this node has no connection to.
type contact struct {
	began, called time.Time
	// answered is when the owner last responded to a probe, or nil if it never has.
	answered atomic.Pointer[time.Time]
	// logged is true once the partition from this owner has been logged.
	logged bool
}

// smallerSide holds the shard owners that are cut off from this node by a network partition. It is filled in only if
// they are the minority, since only then may this node ask for their shards.
type smallerSide struct {
	// silent is the set of unresponsive owners. cutOff is the subset that has been unresponsive for at least
	// cutOffTime.
	silent, cutOff map[Owner]bool
}

// probe asynchronously probes the owners that this node has no connection to, and uses earlier responses to compare the
// sizes of the partition's two sides.
func (mgr *Manager) probe(ctx context.Context, t *placement.Topology, unconnected []Owner) smallerSide {
	reached := 0
	for _, m := range t.Members {
		if m.Reachable() {
			reached++
		}
	}
	others := smallerSide{silent: map[Owner]bool{}, cutOff: map[Owner]bool{}}
	contacts := map[Owner]*contact{}
	for _, o := range unconnected {
		c := mgr.contacts[o]
		if c == nil {
			c = &contact{began: time.Now()}
		}
		contacts[o] = c
		mgr.call(ctx, t, o, c)
		heard := c.began
		if answered := c.answered.Load(); answered != nil {
			heard = *answered
			if time.Since(heard) < probeInterval+requestTimeout {
				reached++
				continue
			}
		}
		others.silent[o] = true
		if time.Since(heard) >= cutOffTime {
			others.cutOff[o] = true
		}
	}
	mgr.contacts = contacts
	// If three nodes are all partitioned from each other, each sees itself in the minority. If each then gave up its
	// shards, no node would run any jobs. A node therefore counts as cut off only once other nodes have requested all
	// its shards. See TestNodesThatAreAllCutOffStayReady in package node.
	keeps := slices.ContainsFunc(mgr.table, func(row Row) bool { return row.Owner == mgr.cfg.Self && row.Next == Nobody })
	mgr.setCutOff(reached < len(others.cutOff) && !keeps)
	if reached <= len(others.silent) {
		return smallerSide{}
	}
	for o, c := range contacts {
		if others.cutOff[o] && !c.logged {
			mgr.cfg.Logger.WarnContext(ctx, "not assigning shards to node", slog.String("node", o.Node), slog.String("reason", "node is unreachable; check its network"))
		}
		c.logged = others.cutOff[o]
	}
	return others
}

func (mgr *Manager) setCutOff(cutOff bool) {
	if mgr.cutOff != cutOff {
		mgr.cutOff = cutOff
		mgr.cfg.CutOff(cutOff)
	}
}

// call checks in the background whether shard owner o is reachable, and records any response in c. It sends at most one
// probe per probeInterval.
func (mgr *Manager) call(ctx context.Context, t *placement.Topology, o Owner, c *contact) {
	to := member(t, o)
	if to == nil {
		to = mgr.cfg.Nodes.Member(o)
	}
	if to == nil || time.Since(c.called) < probeInterval {
		return
	}
	c.called = time.Now()
	panics.Go(ctx, func() {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		if mgr.cfg.Hint(ctx, *to) == nil {
			c.answered.Store(new(time.Now()))
		}
	})
}

// withCutOff returns a copy of t in which the given owners are marked as partitioned. If there are none, it returns t,
// for which [Manager.proposal] may have a cached result.
func withCutOff(t *placement.Topology, cutOff map[Owner]bool) *placement.Topology {
	if len(cutOff) == 0 {
		return t
	}
	marked := &placement.Topology{Version: t.Version, Members: slices.Clone(t.Members)}
	for o := range cutOff {
		if m := member(marked, o); m != nil {
			m.Impairment = placement.CutOff
		}
	}
	return marked
}
