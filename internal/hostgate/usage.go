package hostgate

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"godwit/transfer/hostlimit"
)

// Usage is the state of one gate.
type Usage struct {
	// For the gate of a host, Own is zero. For the gate of some work, Own has the limits of [WithLimits], and
	// Host is the host followed by a space and a name that is the same on all nodes. Such a gate has no
	// logins and no refusals.
	Host  hostlimit.Key
	Own   hostlimit.Limits
	Share Share
	// InUse counts the connections in use, and Waiting the requests at the gate.
	InUse, Waiting int
	// Open counts each [Conn], idle or not.
	Open int
	// Stalled means that all requests with a connection have been waiting for this node, and not for the
	// server, for a minute.
	Stalled bool
	// Congested means that the network link cannot carry more requests to the host.
	Congested bool
	// HeldBack is the last time that the host had no request in progress because other hosts filled the node's window.
	HeldBack time.Time
	// RequestRate is how many requests per second have recently begun.
	RequestRate float64
	// Refusals counts the refused requests of the last minute.
	Refusals int
	// The totals count from when the host came into use.
	TotalRequests, TotalRefusals int64
	Logins                       []LoginUsage
}

// IsWorkOf reports whether the gate is that of some work that a namespace has at a host.
func (u Usage) IsWorkOf(namespace string, host hostlimit.Key) bool {
	return strings.HasPrefix(string(u.Host), string(host)+" "+namespace+"/")
}

// LoginUsage is the part of one login in a [Usage].
type LoginUsage struct {
	Login
	InUse, Waiting int
	// Learned is zero unless refusals have lowered the limits.
	Learned hostlimit.Limits
	// Alarmed is when a response to this node last lowered the limits or asked for a pause.
	Alarmed time.Time
	// PausedUntil is zero unless a pause delays the requests. Asked is the latest time until which the host
	// has asked this node to wait, as with Retry-After.
	PausedUntil, Asked time.Time
}

// Usage describes the hosts that were used in about the last minute. Hosts and logins are sorted.
func (gs *Gates) Usage() []Usage {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	now := time.Now()
	gs.sweep(now)
	var all []Usage
	for _, g := range gs.gates {
		all = append(all, g.usage(now))
	}
	slices.SortFunc(all, func(a, b Usage) int { return cmp.Compare(a.Host, b.Host) })
	return all
}

// UsageOf describes one gate. The result is zero if the gate is not in use.
func (gs *Gates) UsageOf(host hostlimit.Key) Usage {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	if g := gs.gates[host]; g != nil {
		return g.usage(time.Now())
	}
	return Usage{}
}

func (g *gate) usage(now time.Time) Usage {
	u := Usage{
		Host:          g.key,
		Own:           g.own,
		Share:         g.shared.Share,
		InUse:         len(g.shared.holders),
		Waiting:       g.shared.waiting,
		Open:          len(g.shared.conns),
		Stalled:       g.shared.isIdleSince(now.Add(-stalledAfter)),
		Congested:     g.all.window.isCongested(g),
		HeldBack:      g.window.heldBack,
		RequestRate:   g.shared.sent.Rate(now),
		Refusals:      g.refusals.lastMinute(now),
		TotalRequests: g.shared.requests,
		TotalRefusals: g.refusals.total,
	}
	for name, l := range g.logins {
		part := LoginUsage{Login: name, InUse: len(l.holders), Waiting: l.waiting, Alarmed: l.alarmed, Asked: l.pause.Asked}
		if until := l.pause.Until(); until.After(now) {
			part.PausedUntil = until
		}
		if l.learner.Throttled() {
			part.Learned = l.learner.Limits()
		}
		u.Logins = append(u.Logins, part)
	}
	slices.SortFunc(u.Logins, func(a, b LoginUsage) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Account, b.Account))
	})
	return u
}

// counter counts events, both in total and for the last minute.
type counter struct {
	total   int64
	seconds []second
}

type second struct {
	began  time.Time
	events int
}

func (c *counter) add(now time.Time) {
	c.total++
	if n := len(c.seconds); n == 0 || now.Sub(c.seconds[n-1].began) >= time.Second {
		c.expire(now)
		c.seconds = append(c.seconds, second{began: now})
	}
	c.seconds[len(c.seconds)-1].events++
}

func (c *counter) lastMinute(now time.Time) (events int) {
	c.expire(now)
	for _, s := range c.seconds {
		events += s.events
	}
	return events
}

func (c *counter) expire(now time.Time) {
	c.seconds = slices.DeleteFunc(c.seconds, func(s second) bool { return now.Sub(s.began) > time.Minute })
}
