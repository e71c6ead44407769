package hostgate

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"godwit/internal/congestion"
	"godwit/internal/invariants"
	"godwit/transfer/hostlimit"
)

// sweepInterval is the minimum time between scans for unused gates.
const sweepInterval = 10 * time.Second

// Share is the part of a host's limits that this node may use.
type Share struct {
	// Connections is the maximum number of concurrent requests. If it is 0, all requests wait.
	Connections int
	// RequestRate is the maximum number of requests per second, or 0 for no limit. Requests are evenly spaced.
	RequestRate float64
	// Stated is set if Connections was configured explicitly and is not a default. The gate enforces such a limit more
	// strictly.
	Stated bool
}

// Login identifies a set of credentials, since a host may limit each user separately. It contains no secrets.
type Login struct{ Namespace, Account string }

// Gates holds a node's gates, one per host. It is safe for concurrent use, and its methods do not block.
type Gates struct {
	wanted chan struct{}
	// inUse counts the admitted requests that have a connection of their own.
	inUse   atomic.Int64
	repeats RepeatTotals
	// siblings is nil unless [Gates.ShareWith] was called.
	siblings Siblings

	mu    sync.Mutex // guards the fields below, and all gates and passes
	gates map[hostlimit.Key]*gate
	// shares holds the values passed to SetShare.
	shares       map[hostlimit.Key]Share
	defaultShare DefaultFunc
	weight       func(namespace string) int
	window       *nodeWindow
	swept        time.Time
	checker      invariants.Checker
}

// New returns gates with the default limits.
func New() *Gates {
	return &Gates{
		wanted:       make(chan struct{}, 1),
		gates:        map[hostlimit.Key]*gate{},
		shares:       map[hostlimit.Key]Share{},
		defaultShare: wholeDefault,
		weight:       func(string) int { return 1 },
	}
}

// A DefaultFunc returns the default share for a host, given the Host and Own fields of its [Usage].
type DefaultFunc = func(host hostlimit.Key, own hostlimit.Limits) Share

// wholeDefault returns the limits for a host on a standalone node with default settings. Such a node does not have to
// share them with other nodes.
func wholeDefault(host hostlimit.Key, own hostlimit.Limits) Share {
	if own != (hostlimit.Limits{}) {
		connections := cmp.Or(own.Connections, hostlimit.MaxConnections)
		return Share{Connections: connections, RequestRate: own.RequestRate, Stated: true}
	}
	if host.IsBucket() {
		return Share{Connections: hostlimit.BucketConnections}
	}
	return Share{Connections: hostlimit.ServerConnections}
}

// SetDefault sets the function that computes the share of hosts not covered by [Gates.SetShare]. It is called, without
// a lock held, for each host in use and for each new host.
func (gs *Gates) SetDefault(share DefaultFunc) {
	gs.mu.Lock()
	gs.defaultShare = share
	inUse := slices.Collect(maps.Values(gs.gates))
	gs.mu.Unlock()
	for _, g := range inUse {
		s := share(g.key, g.own)
		gs.mu.Lock()
		g.defaultShare = s
		g.applyShare()
		gs.mu.Unlock()
	}
}

// SetShare sets the part of a host's limits that this node may use. Requests in progress are not affected. If the limit
// is explicitly configured, any idle connections beyond it are closed before SetShare returns.
func (gs *Gates) SetShare(host hostlimit.Key, s Share) {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	gs.shares[host] = s
	if g := gs.gates[host]; g != nil {
		g.applyShare()
	}
}

// ClearShare undoes [Gates.SetShare].
func (gs *Gates) ClearShare(host hostlimit.Key) {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	delete(gs.shares, host)
	if g := gs.gates[host]; g != nil {
		g.applyShare()
	}
}

// SetWeights sets the function that returns each namespace's relative weight when queued requests are admitted. The
// function is called for each request, without the lock held.
func (gs *Gates) SetWeights(weight func(namespace string) int) {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	gs.weight = weight
}

// Warn informs this node that a host is throttling a login on another node, so that this node slows down too. learned
// holds the limits that the other node adopted, and pause is how long the host asked it to wait. Warn does nothing if
// this node does not use the host.
func (gs *Gates) Warn(host hostlimit.Key, name Login, learned hostlimit.Limits, pause time.Duration) {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	if g := gs.gates[host]; g != nil {
		now := time.Now()
		g.learn(g.loginOf(name, now), hostlimit.Event{Outcome: hostlimit.Warned, Now: now, Limits: learned, RetryAfter: pause})
	}
}

// Wanted returns a channel that is signaled when this node's share of a host's limits may need to be updated. That
// happens when a host is first used, when requests start to queue, and when a response lowers the limits or requests a
// pause.
func (gs *Gates) Wanted() <-chan struct{} { return gs.wanted }

// InUse returns the total number of connections in use by requests, across all hosts.
func (gs *Gates) InUse() int64 { return gs.inUse.Load() }

func (gs *Gates) notify() {
	select {
	case gs.wanted <- struct{}{}:
	default:
	}
}

// weightOf returns a namespace's scheduling weight, which is at least 1. It acquires the lock.
func (gs *Gates) weightOf(namespace string) int {
	gs.mu.Lock()
	weight := gs.weight
	gs.mu.Unlock()
	return max(weight(namespace), 1)
}

// gateFor returns the gate for job w at a host, or the host's own gate if w is zero, creating it if necessary. It takes
// the lock.
func (gs *Gates) gateFor(host hostlimit.Key, w work) *gate {
	key := w.keyAt(host)
	now := time.Now()
	gs.mu.Lock()
	gs.sweep(now)
	if g := gs.gates[key]; g != nil {
		g.shared.used = now // keeps sweep from removing the gate before the request is queued
		gs.mu.Unlock()
		return g
	}
	defaultShare := gs.defaultShare
	gs.mu.Unlock()
	shared := limiter{used: now}
	if gs.siblings != nil && w != (work{}) {
		shared.siblings = &siblingLimit{Siblings: gs.siblings, name: string(key), limits: w.limits}
	}
	return gs.add(&gate{
		all:          gs,
		key:          key,
		host:         host,
		own:          w.limits,
		defaultShare: defaultShare(key, w.limits),
		shared:       shared,
		window:       hostWindow{Window: congestion.NewWindow(now)},
		logins:       map[Login]*login{},
		lastRank:     map[string]float64{},
	})
}

// add registers and returns g, or returns the gate that another request added concurrently. It takes the lock.
func (gs *Gates) add(g *gate) *gate {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	if gs.gates[g.key] == nil {
		gs.gates[g.key] = g
		g.applyShare()
	}
	return gs.gates[g.key]
}

// sweep removes the state of hosts, logins and jobs that have been idle for a while.
func (gs *Gates) sweep(now time.Time) {
	if now.Sub(gs.swept) < sweepInterval {
		return
	}
	gs.swept = now
	for host, g := range gs.gates {
		maps.DeleteFunc(g.logins, func(_ Login, l *login) bool { return l.mayForget(now) })
		maps.DeleteFunc(g.lastRank, func(_ string, rank float64) bool { return rank <= g.rank })
		if g.shared.isUnused(now) && len(g.logins) == 0 {
			delete(gs.gates, host)
		}
	}
}
