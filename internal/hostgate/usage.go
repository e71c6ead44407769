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
	// Host and Own identify the gate. For a host's gate, Own is zero. A job with its own limits (see [WithLimits]) has
	// a separate gate, for which Own holds those limits and Host is the host followed by a space and a job name that is
	// the same on all nodes. A job's gate reports no logins or rejections.
	Host  hostlimit.Key
	Own   hostlimit.Limits
	Share Share
	// InUse counts the active connections, and Waiting the queued requests.
	InUse, Waiting int
	// Open counts all open connections, including idle ones.
	Open int
	// Stalled is set if all requests that hold a connection have been waiting for this node, rather than for the
	// server, for a minute.
	Stalled bool
	// Congested is set if the network link cannot carry more requests to the host.
	Congested bool
	// HeldBack is the last time that no request to this host could run because other hosts had filled the node's
	// congestion window.
	HeldBack time.Time
	// RequestRate is the recent number of requests started per second.
	RequestRate float64
	// Refusals counts the requests rejected in the last minute.
	Refusals int
	// The totals are cumulative since the host was first used.
	TotalRequests, TotalRefusals int64
	Logins                       []LoginUsage
}

// IsWorkOf reports whether u describes the gate of a job with its own limits, in the given namespace and at the given
// host.
func (u Usage) IsWorkOf(namespace string, host hostlimit.Key) bool {
	return strings.HasPrefix(string(u.Host), string(host)+" "+namespace+"/")
}

// LoginUsage is the per-login part of a [Usage].
type LoginUsage struct {
	Login
	InUse, Waiting int
	// Learned holds the adaptive limits. It is zero unless they were lowered because the host rejected requests.
	Learned hostlimit.Limits
	// Alarmed is the last time that a response to this node caused the limits to be lowered or asked it to wait.
	Alarmed time.Time
	// PausedUntil is zero unless requests are paused. Asked is the latest time until which the host has asked this node
	// to wait, for example with Retry-After.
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
		InUse:         g.shared.load(),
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
