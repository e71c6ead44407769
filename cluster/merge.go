package cluster

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"time"
)

// gossipState is a node process's state as reported by gossip.
type gossipState int

const (
	// gossipLeft means that the instance left gracefully. This state is final.
	gossipLeft gossipState = iota
	gossipDead
	gossipAlive
)

// instance is a single node process, as known from gossip.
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

// connState is a node process's state as determined by the connection watcher.
type connState int

const (
	// untried means that the watcher has not dialed yet, or the instance has no address to dial.
	untried connState = iota
	// connected means that a connection is open.
	connected
	// unreachable means that dialing fails, but not in a way that proves that the process has exited.
	unreachable
	// refused means that the port is closed, so the process exited.
	refused
)

// connKey identifies the process and address that a connState describes. The connState is reset if the node's
// incarnation ID or address changes.
type connKey struct {
	id, incarnation, addr string
}

func (l instance) key() connKey { return connKey{l.id, l.meta.Incarnation, l.meta.RemoteAddr} }

// outranks reports whether l takes precedence over another instance with the same node name. A later epoch always wins,
// even if that instance is dead. Within an epoch, a live instance wins over a dead one. Remaining ties go to the
// greater incarnation ID, so that all nodes make the same choice.
func (l instance) outranks(other instance) bool {
	return cmp.Or(
		cmp.Compare(l.meta.Epoch, other.meta.Epoch),
		cmp.Compare(l.gossip, other.gossip),
		cmp.Compare(l.meta.Incarnation, other.meta.Incarnation),
		cmp.Compare(l.id, other.id),
	) > 0
}

// current picks one instance for each node name, since gossip may know several processes with the same name, for
// example after a restart. The result is ordered by name. An instance that has left can still be picked, so that an
// older one does not reappear in its place.
func current(lives []instance) []instance {
	best := make(map[string]instance)
	for _, l := range lives {
		other, ok := best[l.name]
		isBest := !ok || l.outranks(other)
		if !l.joining && isBest {
			best[l.name] = l
		}
	}
	return slices.SortedFunc(maps.Values(best), func(a, b instance) int { return cmp.Compare(a.name, b.name) })
}

// members builds a topology's member list from the gossip state and the connection watcher's state.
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
