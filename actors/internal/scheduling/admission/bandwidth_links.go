package admission

import (
	"net"
	"sync/atomic"
	"time"

	"godwit/transfer/link"
	"godwit/transfer/request"
)

// LinksConfig holds the bandwidth limits for a node's transfers.
type LinksConfig struct {
	// Node limits all transfers combined, regardless of the links they use. If nil, there is no limit.
	Node *link.Link
	// Links are the named network links. Nodes that configure the same name share the link.
	Links []*link.Link
}

// Links holds the network links of a node, initially without limits. It is safe for concurrent use.
type Links struct {
	Clock
	// Metered reports whether the operating system marks the network connection as metered. It must be set, if at
	// all, before the links are used, and is called only for transfers that depend on the result.
	Metered func() bool
	current atomic.Pointer[linkSet]
	notify  atomic.Pointer[func()]
	sharing atomic.Pointer[LinkSharing]
	// syncNow triggers an immediate update of the data budgets in the store.
	syncNow chan struct{}
	totals  totalRates
}

// NewLinks returns a Links with no limits.
func NewLinks() *Links {
	return &Links{Clock: Clock{Now: time.Now}, syncNow: make(chan struct{}, 1), totals: totalRates{byName: map[string]*totalRate{}}}
}

// Notify sets the function that is called when waiting transfers may be able to run.
func (l *Links) Notify(changed func()) { l.notify.Store(&changed) }

// linkSet is a set of configured links. It is immutable except for the links' counters.
type linkSet struct {
	node   *linkState
	all    []*link.Link
	byName map[string]*linkState
}

// linkState holds a network link and its counters.
type linkState struct {
	*link.Link
	account  *bandwidthAccount
	now      func() time.Time
	down, up tokenBucket
	// clusterDown and clusterUp limit the combined rate of all nodes. Only the node that coordinates the link uses them.
	clusterDown, clusterUp tokenBucket
}

func (p *linkState) grantBucket(d request.Direction) *tokenBucket {
	if d == request.Upload {
		return &p.clusterUp
	}
	return &p.clusterDown
}

func (p *linkState) bucket(d request.Direction) *tokenBucket {
	if d == request.Upload {
		return &p.up
	}
	return &p.down
}

// Set replaces the links. The new limits apply to running transfers immediately.
func (l *Links) Set(cfg LinksConfig) {
	l.current.Store(l.newLinkSet(cfg, l.current.Load()))
	l.requestSync()
	l.Recheck()
}

// Recheck makes all waiting transfers check again whether they may run.
func (l *Links) Recheck() {
	if changed := l.notify.Load(); changed != nil {
		(*changed)()
	}
}

func (l *Links) requestSync() {
	select {
	case l.syncNow <- struct{}{}:
	default:
	}
}

// newLinkSet returns the network links for a new configuration, preserving the usage counters of existing links.
func (l *Links) newLinkSet(cfg LinksConfig, before *linkSet) *linkSet {
	if cfg.Node == nil && len(cfg.Links) == 0 {
		return nil
	}
	next := &linkSet{all: cfg.Links, byName: map[string]*linkState{}}
	if cfg.Node != nil {
		next.node = &linkState{Link: cfg.Node, account: &bandwidthAccount{}, now: l.Now}
	}
	for _, one := range cfg.Links {
		next.byName[one.Name] = &linkState{Link: one, account: &bandwidthAccount{}, now: l.Now}
		if before != nil && before.byName[one.Name] != nil {
			next.byName[one.Name].account = before.byName[one.Name].account
		}
	}
	return next
}

// Decide determines whether a transfer to or from host may run now.
func (l *Links) Decide(host string, spec *request.Spec) link.Decision {
	if now := l.current.Load(); now != nil {
		for _, pipe := range now.linksTo(host) {
			usage, open := pipe.account.usage()
			if answer := pipe.Decide(link.Query{Now: l.Now(), Direction: spec.Direction, Cost: spec.Cost, Usage: usage, OpenUntil: open}); answer.Pause != "" {
				return answer
			}
		}
	}
	if l.Metered != nil && link.AvoidsMetered(spec) && l.Metered() {
		return link.OnMeteredConnection()
	}
	return l.decideTotal(spec)
}

// NodeRate returns the node's download limit in bytes per second (0 means unlimited) and reports whether the node's
// schedule currently pauses downloads.
func (l *Links) NodeRate() (rate int64, closed bool) {
	now := l.current.Load()
	if now == nil || now.node == nil {
		return 0, false
	}
	if rate = now.node.rateAt(time.Now(), request.Download); rate == link.Unlimited {
		return 0, false
	}
	return rate, rate == 0
}

// linksTo returns the links that carry traffic to or from host. It returns nil for a nil set.
func (l *linkSet) linksTo(host string) []*linkState {
	if l == nil {
		return nil
	}
	out := make([]*linkState, 0, 2)
	if l.node != nil {
		out = append(out, l.node)
	}
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	if found := link.Find(l.all, host); found != nil {
		out = append(out, l.byName[found.Name])
	}
	return out
}
