package router

import (
	"time"

	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/transfer/errcode"
)

// routes holds a topology along with each shard's default owner.
type routes struct {
	topology placement.Topology
	proposed []string
	// alone is set if the node is not part of a cluster. cordoned is set if the node must not start new jobs, even
	// though no other node is available to run them.
	alone, cordoned bool
	// storeLost is the set of members that cannot reach the store while others can.
	storeLost map[string]bool
	// since holds the time at which each member entered its current state.
	since map[string]time.Time
}

// SetTopology sets the cluster membership. alone is true if there is no cluster. It reports whether this change
// uncordoned the node; see [Router.Cordoned].
func (rt *Router) SetTopology(t placement.Topology, alone bool) (uncordoned bool) {
	self := t.Member(rt.cfg.Node)
	next := &routes{
		topology:  t,
		proposed:  placement.Table(t.Members, record.Shards),
		alone:     alone,
		cordoned:  self != nil && t.Retains(self),
		storeLost: map[string]bool{},
		since:     map[string]time.Time{},
	}
	for _, m := range t.Members {
		next.since[m.Name] = rt.routes.Load().enteredAt(&m)
		if m.Serves() && m.Impairment == placement.NoStore && t.Sidelined(&m) {
			next.storeLost[m.Name] = true
		}
	}
	before := rt.routes.Swap(next)
	return before != nil && before.cordoned && !next.cordoned
}

// enteredAt returns when a member of the new topology entered its current state. Changes to its cordon or impairment
// count as state changes. The time is not reset when a suspect member is declared dead, so that it still shows when the
// member stopped responding. r may be nil.
func (r *routes) enteredAt(m *placement.Member) time.Time {
	if r == nil {
		return time.Now()
	}
	before := r.topology.Member(m.Name)
	if before == nil || before.Incarnation != m.Incarnation {
		return time.Now()
	}
	unchanged := before.State == m.State && before.Cordoned == m.Cordoned && before.Impairment == m.Impairment
	stillUnreachable := !before.Reachable() && !m.Reachable()
	if unchanged || stillUnreachable {
		return r.since[m.Name]
	}
	return time.Now()
}

// StateSince returns when this node saw a member enter its current state, or the zero time for an unknown member.
func (rt *Router) StateSince(name string) time.Time {
	if r := rt.routes.Load(); r != nil {
		return r.since[name]
	}
	return time.Time{}
}

// DownSince is like [Router.StateSince], but returns the zero time if the member is responsive.
func (rt *Router) DownSince(name string) time.Time {
	if m, err := rt.Member(name); err != nil || m.Reachable() {
		return time.Time{}
	}
	return rt.StateSince(name)
}

// Topology returns the current topology, or nil if none is known yet. The caller must not modify it.
func (rt *Router) Topology() *placement.Topology {
	if r := rt.routes.Load(); r != nil {
		return &r.topology
	}
	return nil
}

// Alone reports whether the node is known to be standalone.
func (rt *Router) Alone() bool {
	r := rt.routes.Load()
	return r != nil && r.alone
}

// Cordoned reports whether this node is cordoned and starts no new jobs.
func (rt *Router) Cordoned() bool {
	r := rt.routes.Load()
	return r != nil && r.cordoned
}

// Member returns the member with the given name.
func (rt *Router) Member(name string) (placement.Member, error) {
	if t := rt.Topology(); t != nil {
		if m := t.Member(name); m != nil {
			return *m, nil
		}
	}
	return placement.Member{}, &errcode.Error{
		Code:    errcode.NodeNotFound,
		Op:      "find node",
		Subject: name,
		Field:   "name",
		Message: "no such node: " + name,
	}
}

// MemberFor returns the coordinator for key, or nil if there is none.
func (rt *Router) MemberFor(key string) *placement.Member {
	t := rt.Topology()
	if t == nil {
		return nil
	}
	return t.Member(placement.OwnerOfKey(t.Members, key))
}

// Serving returns the number of members that accept requests, at least 1.
func (rt *Router) Serving() int {
	n := 0
	if t := rt.Topology(); t != nil {
		for i := range t.Members {
			if t.Members[i].Serves() {
				n++
			}
		}
	}
	return max(n, 1)
}

// Serves reports whether an incarnation is a reachable member of the cluster.
func (rt *Router) Serves(o ownership.Owner) bool {
	r := rt.routes.Load()
	if r == nil {
		return false
	}
	m := r.topology.Member(o.Node)
	return m != nil && m.Incarnation == o.Incarnation && m.Serves()
}

// OwnerName returns the name of the node that owns the given ID, or "" if there is none.
func (rt *Router) OwnerName(id string) string {
	m, _ := rt.owner(id)
	return m.Name
}

// owner returns the member that owns a transfer's shard, or an error that wraps record.ErrNotHere.
func (rt *Router) owner(id string) (placement.Member, *errcode.Error) {
	r := rt.routes.Load()
	shard := record.ShardOf(id)
	if r == nil {
		return placement.Member{}, record.NotHere(id)
	}
	if rt.cfg.Peers == nil {
		return r.topology.Members[0], nil
	}
	owner := rt.cfg.Owners.Owner(shard)
	// Route to the shard's default owner if the shard has no owner, or if this node cannot reach the store and its
	// ownership table may be stale. The default owner knows the current one.
	if owner == ownership.Nobody || r.storeLost[rt.cfg.Node] {
		return freeFor(r, id)
	}
	// A member may still respond even if gossip considers it dead or does not know about it.
	m := r.topology.Member(owner.Node)
	if m == nil || m.Incarnation != owner.Incarnation {
		m = rt.cfg.Nodes.Member(owner)
	}
	if m == nil || m.Gone {
		return placement.Member{}, record.NotHere(id)
	}
	if m.Impairment == placement.Outdated && r.topology.Sidelined(m) {
		// Do not route to a node running an outdated version, because it would report records that it cannot decode as
		// not found.
		e := record.NotHere(id)
		e.Message = "owner node " + m.Name + " runs an outdated version and is handing off its jobs; try again in a moment"
		return placement.Member{}, e
	}
	return *m, nil
}

// freeFor returns the default owner of the shard that id belongs to. It is used when the shard has no known owner,
// since that member is the one that will acquire it.
func freeFor(r *routes, id string) (placement.Member, *errcode.Error) {
	if m := r.topology.Member(r.proposed[record.ShardOf(id)]); m != nil {
		return *m, nil
	}
	e := record.NotHere(id)
	e.Message = "cannot accept transfers: all nodes are draining; uncordon a node"
	return placement.Member{}, e
}
