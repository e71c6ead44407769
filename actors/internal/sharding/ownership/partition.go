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

// In a network partition, an owner may reach the state store while other nodes cannot reach the owner. It
// keeps renewing its lease, so no node can revoke it, but requests for its shards fail. The larger side of the
// partition therefore requests the shards of the smaller side through the table, and ignores the requests of
// that side. If both sides have the same size, no shard moves.

const (
	// probeInterval is how often this node calls an owner to which it has no connection. The call may be
	// relayed by other members.
	probeInterval = 2 * time.Second
	// cutOffTime is how long an owner must be silent to count as cut off. It is longer than the
	// expiry of a lease, so that an owner that has died never counts.
	cutOffTime = 10 * time.Second
)

// contact has the times of the calls to an owner to which this node has no connection.
type contact struct {
	began, called time.Time
	// answered is nil before the first response.
	answered atomic.Pointer[time.Time]
	// logged means that the log says that the owner is cut off.
	logged bool
}

// smallerSide has the owners on the other side of a partition, if that side is the smaller one.
type smallerSide struct {
	// silent are the owners that do not respond. cutOff are those that have been silent for cutOffTime.
	silent, cutOff map[Owner]bool
}

// probe calls the owners to which this node has no connection, without waiting for them, and
// compares the sides by the earlier responses.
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
	// If three nodes are all cut off from each other, each sees a larger other side. If each then gave up its
	// shards, no node would work. A node therefore counts as cut off only once others have requested all its
	// shards. TestNodesThatAreAllCutOffStayReady in package node covers this.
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

// call starts the next call to an owner if that is due.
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

// withCutOff returns a topology in which the given owners are impaired.
func withCutOff(t *placement.Topology, cutOff map[Owner]bool) *placement.Topology {
	marked := &placement.Topology{Version: t.Version, Members: slices.Clone(t.Members)}
	for o := range cutOff {
		if m := member(marked, o); m != nil {
			m.Impairment = placement.CutOff
		}
	}
	return marked
}
