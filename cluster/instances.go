package cluster

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Size and age limits for the table of known node processes.
const (
	// maxDeparted is the maximum number of dead or departed instances to keep.
	maxDeparted = 256
	// maxPeers is the maximum number of addresses to remember for rejoining.
	maxPeers = 1024
	// peerMemory is how long to keep trying to rejoin an address after a node was last seen alive there.
	peerMemory = 24 * time.Hour
)

// instanceTable holds the instances known from gossip. Memberlist's callbacks write it and this
// package's loops read it. No method blocks, because the callbacks run under memberlist's locks.
type instanceTable struct {
	// kick is signaled after any change to the table, and ended after a node dies or leaves. Both channels have a
	// buffer of one.
	kick, ended chan struct{}

	mu        sync.Mutex
	instances map[string]instance
	// peers holds the gossip addresses to try to rejoin, each with the last time a node was seen alive there.
	peers map[string]time.Time
}

func newInstanceTable() *instanceTable {
	return &instanceTable{
		kick:      make(chan struct{}, 1),
		ended:     make(chan struct{}, 1),
		instances: make(map[string]instance),
		peers:     make(map[string]time.Time),
	}
}

func (l *instanceTable) wake() { signal(l.kick) }

// signal sends a value on c without blocking. It does nothing if a value is already pending.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// alive records that an instance is alive or has new metadata.
func (l *instanceTable) alive(id string, ip net.IP, port uint16, meta Meta, joining bool) {
	defer l.wake()
	l.mu.Lock()
	defer l.mu.Unlock()
	known, ok := l.instances[id]
	if ok && known.gossip == gossipLeft {
		return
	}
	now := time.Now()
	fresh := instance{
		id:      id,
		name:    nameOf(id),
		meta:    meta,
		joining: joining,
		gossip:  gossipAlive,
		since:   now,
		ip:      slices.Clone(ip),
		port:    port,
	}
	if ok && known.gossip == gossipAlive {
		fresh.since = known.since
	}
	l.instances[id] = fresh
	l.peers[fresh.addr()] = now
}

// dead records that gossip declared an instance dead.
func (l *instanceTable) dead(id string) { l.end(id, gossipDead) }

// left records that an instance left gracefully.
func (l *instanceTable) left(id string) { l.end(id, gossipLeft) }

func (l *instanceTable) end(id string, how gossipState) {
	defer l.wake()
	l.mu.Lock()
	defer l.mu.Unlock()
	known, ok := l.instances[id]
	if !ok || known.gossip <= how {
		return
	}
	known.gossip = how
	known.since = time.Now()
	l.instances[id] = known
	if how == gossipLeft {
		delete(l.peers, known.addr())
	} else {
		l.peers[known.addr()] = known.since
	}
	signal(l.ended) // it may restart without seeds, so trigger a rejoin
}

// snapshot evicts instances that have been dead or gone for longer than keep, and returns the rest in no particular
// order.
func (l *instanceTable) snapshot(keep time.Duration) []instance {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	var departed []instance
	for id, known := range l.instances {
		switch {
		case known.gossip == gossipAlive:
			l.peers[known.addr()] = now
		case now.Sub(known.since) >= keep:
			delete(l.instances, id)
		default:
			departed = append(departed, known)
		}
	}
	if excess := len(departed) - maxDeparted; excess > 0 {
		slices.SortFunc(departed, func(a, b instance) int { return a.since.Compare(b.since) })
		for _, known := range departed[:excess] {
			delete(l.instances, known.id)
		}
	}
	l.forgetPeers(now)
	return slices.Collect(maps.Values(l.instances))
}

func (l *instanceTable) forgetPeers(now time.Time) {
	maps.DeleteFunc(l.peers, func(_ string, seen time.Time) bool { return now.Sub(seen) >= peerMemory })
	if excess := len(l.peers) - maxPeers; excess > 0 {
		oldest := slices.SortedFunc(maps.Keys(l.peers), func(a, b string) int { return l.peers[a].Compare(l.peers[b]) })
		for _, addr := range oldest[:excess] {
			delete(l.peers, addr)
		}
	}
}

// filter returns the instances for which passes returns true, in no particular order.
func (l *instanceTable) filter(passes func(instance) bool) (list []instance) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, known := range l.instances {
		if passes(known) {
			list = append(list, known)
		}
	}
	return list
}

// others returns the instances that gossip considers alive, except self, ordered by id.
func (l *instanceTable) others(self string) []instance {
	list := l.filter(func(known instance) bool { return known.id != self && known.gossip == gossipAlive })
	slices.SortFunc(list, func(a, b instance) int { return cmp.Compare(a.id, b.id) })
	return list
}

// justGivenUp returns the instances that gossip declared dead within the last second.
func (l *instanceTable) justGivenUp() []instance {
	return l.filter(func(known instance) bool { return known.gossip == gossipDead && time.Since(known.since) < time.Second })
}

// departed returns the ids of the instances that left gracefully.
func (l *instanceTable) departed() (ids []string) {
	for _, known := range l.filter(func(known instance) bool { return known.gossip == gossipLeft }) {
		ids = append(ids, known.id)
	}
	return ids
}

// absent returns the addresses that this node should try to rejoin: those in addrs or in the list of former peers at
// which no node is currently alive.
func (l *instanceTable) absent(addrs []string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	wanted := make(map[string]bool)
	for _, addr := range addrs {
		wanted[addr] = true
	}
	for addr := range l.peers {
		wanted[addr] = true
	}
	for _, known := range l.instances {
		if known.gossip == gossipAlive {
			delete(wanted, known.addr())
		}
	}
	return slices.Sorted(maps.Keys(wanted))
}

// isAlive reports whether an instance is alive at a gossip address.
func (l *instanceTable) isAlive(addr string) bool {
	return len(l.filter(func(known instance) bool { return known.gossip == gossipAlive && known.addr() == addr })) > 0
}

// addr returns the instance's gossip address as host:port.
func (l instance) addr() string { return net.JoinHostPort(l.ip.String(), strconv.Itoa(int(l.port))) }

// idMark separates the node name from the random instance suffix in a memberlist name.
const idMark = "@"

// nameOf extracts the node name from a memberlist name.
func nameOf(id string) string {
	name, _, _ := strings.Cut(id, idMark)
	return name
}
