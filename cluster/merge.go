package cluster

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"time"
)

// gossipState is the state of an instance according to gossip.
type gossipState int

const (
	// gossipLeft means that the instance left gracefully. This state is final.
	gossipLeft gossipState = iota
	gossipDead
	gossipAlive
)

// instance is one process known from gossip.
type instance struct {
	// id is the memberlist name, name@xxxxxxxx, and name is the node name.
	id, name string
	meta     Meta
	// joining is set for an instance that is not a member yet.
	joining bool
	gossip  gossipState
	// since is when the gossip state last changed.
	since time.Time
	ip    net.IP
	port  uint16
}

// connState is the state of an instance according to the watcher.
type connState int

const (
	// untried means that the watcher has not dialed yet, or the instance has no address to dial.
	untried connState = iota
	// connected means that a connection is open.
	connected
	// unreachable means that dialing fails without proving that the process exited.
	unreachable
	// refused means that the port is closed, so the process exited.
	refused
)

// connKey identifies the instance, incarnation and address that a connState applies to. If the
// incarnation or the address changes, the instance starts with a new connState.
type connKey struct {
	id, incarnation, addr string
}

func (l instance) key() connKey { return connKey{l.id, l.meta.Incarnation, l.meta.RemoteAddr} }

// outranks reports whether l takes precedence over other, an instance with the same name. The later
// epoch wins, whether that instance is dead or alive. Within an epoch, a live instance wins.
// Between two live instances the greater incarnation wins, so that all nodes make the same choice.
func (l instance) outranks(other instance) bool {
	return cmp.Or(
		cmp.Compare(l.meta.Epoch, other.meta.Epoch),
		cmp.Compare(l.gossip, other.gossip),
		cmp.Compare(l.meta.Incarnation, other.meta.Incarnation),
		cmp.Compare(l.id, other.id),
	) > 0
}

// current returns the instance that takes precedence for each name, if any, ordered by name.
// Instances that left are included, so that older instances cannot reappear.
func current(lives []instance) []instance {
	best := make(map[string]instance)
	for _, l := range lives {
		if other, ok := best[l.name]; !l.joining && (!ok || l.outranks(other)) {
			best[l.name] = l
		}
	}
	return slices.SortedFunc(maps.Values(best), func(a, b instance) int { return cmp.Compare(a.name, b.name) })
}

// members merges the states from gossip and the watcher into the members of a topology.
func members(lives []instance, seen map[connKey]connState) []Member {
	var list []Member
	for _, l := range current(lives) {
		if l.gossip != gossipLeft {
			list = append(list, l.member(seen[l.key()]))
		}
	}
	return list
}

func (l instance) member(s connState) Member {
	state, gone := memberState(l.gossip, s, l.meta.Draining)
	return Member{
		Name:          l.name,
		Incarnation:   l.meta.Incarnation,
		Epoch:         l.meta.Epoch,
		APIAddr:       l.meta.APIAddr,
		RemoteAddr:    l.meta.RemoteAddr,
		GossipAddr:    l.addr(),
		Version:       l.meta.Version,
		Weight:        l.meta.Weight,
		Draining:      l.meta.Draining,
		Cordoned:      l.meta.Cordoned,
		Held:          l.meta.Held,
		Impairment:    l.meta.Impairment,
		Cause:         l.meta.Cause,
		Format:        l.meta.Format,
		ClusterFormat: l.meta.ClusterFormat,
		Warnings:      l.meta.Warnings,
		HostLimits:    l.meta.HostLimits,
		Settings:      l.meta.Settings,
		State:         state,
		Gone:          gone,
	}
}

// memberState combines the states from gossip and the watcher. A closed port marks the member as
// dead, whatever gossip reports. An open connection does not prove that the member is alive,
// because a frozen process keeps its connections.
func memberState(h gossipState, s connState, draining bool) (state State, gone bool) {
	switch {
	case s == refused:
		return StateDead, true
	case h == gossipDead:
		return StateDead, false
	case s == unreachable:
		return StateSuspect, false
	case draining:
		return StateDraining, false
	}
	return StateAlive, false
}
