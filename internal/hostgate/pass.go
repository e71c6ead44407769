package hostgate

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cespare/xxhash/v2"

	"godwit/transfer/hostlimit"
)

// Request describes a request to its gate.
type Request struct {
	// Host is "" for that of the [Call].
	Host hostlimit.Key
	// Subject is what is requested. It tells the repeated refusals of one file from those of many.
	Subject string
	// Multiplexed means that the request shares a connection. Only stated limits count it as one.
	Multiplexed bool
}

// Pass is the permission for one request. It is safe for concurrent use. The methods of a nil Pass do nothing.
type Pass struct {
	request Request
	call    *call
	gate    *gate
	login   *login
	// limiters includes that of the login.
	limiters []*limiter

	state state
	rank  float64
	// ready is nil unless the request has had to wait.
	ready chan struct{}
	began time.Time
	// beside is how many connections the login had when the request began.
	beside int
	// unreadSince is the time from began to the end of the last read of the body, or awaitsServer.
	unreadSince atomic.Int64
}

const awaitsServer = -1

type state int

const (
	queued state = iota
	admitted
	left
)

// Enter waits until a request may be sent. The caller must call [Pass.Leave] when the request has ended. The pass
// is nil if ctx has no gate. The error is the cause of the end of ctx, or that of [Call.Recheck].
func Enter(ctx context.Context, r Request) (*Pass, error) {
	c := callOf(ctx)
	if c == nil {
		return nil, nil
	}
	g := c.gates.gateFor(cmp.Or(r.Host, c.Host), work{})
	p := &Pass{request: r, call: c, gate: g}
	p.unreadSince.Store(awaitsServer)
	for _, w := range c.works {
		p.limiters = append(p.limiters, &c.gates.gateFor(g.host, w).shared)
	}
	ready := g.join(p, c.gates.weightOf(c.Login.Namespace))
	if ready == nil {
		return p, nil
	}
	err := await(ctx, ready)
	if err == nil && c.Recheck != nil {
		err = c.Recheck(ctx)
	}
	if err != nil {
		p.Leave()
		return nil, err
	}
	return p, nil
}

func await(ctx context.Context, ready <-chan struct{}) error {
	for t := timerOf(ctx); t != nil; t = t.outer {
		t.suspend()
		defer t.resume()
	}
	select {
	case <-ready:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (p *Pass) countWaiting(change int) {
	for _, l := range p.limiters {
		l.waiting += change
	}
	if outer := p.call.outer; outer != nil {
		outer.innerWaiting += change
	}
}

// Waited reports whether the request was delayed.
func (p *Pass) Waited() bool { return p != nil && p.ready != nil }

// Report tells the gate how the host has responded.
func (p *Pass) Report(outcome hostlimit.Outcome) { p.report(hostlimit.Event{Outcome: outcome}) }

// ReportLimit tells the gate that the host seems to accept only so many connections.
func (p *Pass) ReportLimit(connections int) {
	p.report(hostlimit.Event{Outcome: hostlimit.TooManyConnections, InUse: connections + 1})
}

func (p *Pass) report(e hostlimit.Event) {
	if p == nil {
		return
	}
	e.Subject = max(xxhash.Sum64String(p.request.Subject), 1)
	g := p.gate
	g.all.mu.Lock()
	defer g.all.mu.Unlock()
	e.Began = p.began
	e.Now = time.Now()
	e.InUse = cmp.Or(e.InUse, max(p.beside, len(p.login.holders)))
	g.learn(p.login, e)
	g.dispatch(e.Now)
}

// Leave frees the connection of the request. It may be called repeatedly.
func (p *Pass) Leave() {
	if p == nil {
		return
	}
	g := p.gate
	g.all.mu.Lock()
	defer g.all.mu.Unlock()
	now := time.Now()
	switch p.state {
	case queued:
		g.dequeue(slices.Index(g.queue, p))
	case admitted:
		for _, l := range p.limiters {
			l.release(p, now)
		}
	case left:
		return
	}
	p.state = left
	g.dispatch(now)
}
