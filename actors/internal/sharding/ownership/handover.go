package ownership

import (
	"time"

	"godwit/cluster/placement"
)

// handover is a request to move shards to other nodes for load balancing.
type handover struct {
	recipients map[int]Owner
	deadline   time.Time
}

// addHandovers adds the shards that this node is handing off to v, and reports whether there are any.
//
// Once started, a handoff is never canceled. A table write that timed out may still take effect, and a node that had
// resumed its jobs would then run the shard at the same time as the recipient. If the recipient has left in the
// meantime, the shard becomes free.
func (mgr *Manager) addHandovers(v *view, t *placement.Topology) bool {
	mgr.updates.mu.Lock()
	handovers := mgr.updates.handovers
	mgr.updates.handovers = nil
	mgr.updates.mu.Unlock()
	if mgr.giving == nil {
		mgr.giving = map[int]Owner{}
	}
	for _, g := range handovers {
		for n, to := range g.recipients {
			if to.Node != mgr.cfg.Self.Node && time.Now().Before(g.deadline) {
				mgr.giving[n] = to
			}
		}
	}
	v.Recipients = map[int]Owner{}
	for n, to := range mgr.giving {
		switch {
		case mgr.table[n].Owner != mgr.cfg.Self:
			delete(mgr.giving, n)
		case serves(t, to):
			v.Recipients[n] = to
		}
	}
	yields := v.Yields
	v.Yields = func(n int) bool {
		_, given := mgr.giving[n]
		return given || yields(n)
	}
	return len(mgr.giving) > 0
}

// Give makes the current manager, if any, wind down the jobs in the given shards and hand the shards off to their
// recipients. A shard is marked as lent if its recipient is not its default owner according to hashing. The manager
// does nothing if it cannot start before the deadline.
func (d *Directory) Give(recipients map[int]Owner, deadline time.Time) {
	if manager := d.manager.Load(); manager != nil {
		manager.update(func(n *updates) { n.handovers = append(n.handovers, handover{recipients, deadline}) })
	}
}

// Lags reports whether this node has been unable to read the ownership table for the given duration. Such a node would
// not notice shards that are assigned to it.
func (d *Directory) Lags(by time.Duration) bool {
	manager := d.manager.Load()
	if manager == nil {
		return true
	}
	since := manager.unreadSince.Load()
	return since != nil && time.Since(*since) >= by
}

// Table returns the last known ownership table, or nil if there is none. The caller must not modify it.
func (d *Directory) Table() Table {
	if table := d.table.Load(); table != nil {
		return *table
	}
	return nil
}
