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
	// Spare, if not 0, marks a request that can wait, at a server that may accept only so many connections. While
	// such requests run, the login keeps to that number, and other requests take their connections over.
	Spare int
	// Continues is nil, or a parked request whose connection this one takes over.
	Continues *Pass
}

// Pass is the permission for one request. It is safe for concurrent use. The methods of a nil Pass do nothing.
type Pass struct {
	request Request
	call    *call
	gate    *gate
	login   *login
	// limiters includes that of the login.
	limiters []*limiter
	// conn is the connection in use, or nil.
	conn *Conn

	state              state
	urgent, afterCheck bool
	rank               float64
	// probes is set if the request was sent during a ban.
	probes bool
	// served and retryAfter describe the response.
	served     bool
	retryAfter time.Duration
	// err is why the request has left the queue without being admitted.
	err error
	// ready is nil unless the request has had to wait.
	ready          chan struct{}
	arrived, began time.Time
	// beside is how many connections the login had when the request began, and besideAtEnd at its response.
	beside, besideAtEnd int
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
// is nil if ctx has no gate. The error is the cause of the end of ctx, or that of [Call.Recheck] or [TryExtra].
// It is a transient *errcode.Error if the request cannot wait for the end of a pause.
func Enter(ctx context.Context, r Request) (*Pass, error) {
	c := callOf(ctx)
	if c == nil {
		return nil, nil
	}
	g := c.gates.gateFor(cmp.Or(r.Host, c.Host), work{})
	parked := r.Continues
	r.Continues = nil // the passes must not form an endless list
	p := &Pass{request: r, call: c, gate: g, urgent: isUrgent(ctx) || parked != nil, afterCheck: followsCheck(ctx)}
	p.unreadSince.Store(awaitsServer)
	for _, w := range c.works {
		p.limiters = append(p.limiters, &c.gates.gateFor(g.host, w).shared)
	}
	ready := g.join(p, c.gates.weightOf(c.Login.Namespace))
	parked.Leave()
	if ready == nil {
		if p.err != nil {
			return nil, p.err
		}
		return p, nil
	}
	if p.declines(ctx) {
		p.Leave()
		return nil, errNoRoom
	}
	err := p.await(ctx)
	if err == nil && c.Recheck != nil {
		err = c.Recheck(ctx)
	}
	if err != nil {
		p.Leave()
		return nil, err
	}
	return p, nil
}

func (p *Pass) await(ctx context.Context) error {
	for t := timerOf(ctx); t != nil; t = t.outer {
		t.suspend()
		defer t.resume()
	}
	select {
	case <-p.ready:
		return p.err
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

func (p *Pass) countInUse(change int64) {
	if p.request.Multiplexed {
		p.gate.multiplexed += change
	} else {
		p.gate.all.inUse.Add(change)
	}
}

// Waited returns how long the request has waited at the gate.
func (p *Pass) Waited() time.Duration {
	if p == nil {
		return 0
	}
	return p.began.Sub(p.arrived)
}

// Report tells the gate how the host has responded.
func (p *Pass) Report(outcome hostlimit.Outcome) { p.report(hostlimit.Event{Outcome: outcome}) }

// HalveConnections tells the gate that a request, which began at the given time, has probably failed because
// of the number of connections. Requests that have failed together count once.
func (p *Pass) HalveConnections(began time.Time) {
	if p == nil || p.request.Multiplexed {
		return
	}
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	if l := p.login; !began.Before(l.learner.Lowered) {
		accepted := max(min(l.peak, l.Connections)/2, 1)
		p.gate.learn(l, hostlimit.Event{Outcome: hostlimit.TooManyConnections, Now: time.Now(), InUse: accepted + 1})
	}
}

func (p *Pass) subject() uint64 { return max(xxhash.Sum64String(p.request.Subject), 1) }

func (p *Pass) report(e hostlimit.Event) {
	if p == nil {
		return
	}
	e.Subject = p.subject()
	g := p.gate
	g.all.mu.Lock()
	defer g.all.mu.Unlock()
	p.served = e.Outcome == hostlimit.Served
	p.retryAfter = e.RetryAfter
	e.Began = p.began
	e.Now = time.Now()
	e.InUse = len(p.login.holders)
	p.besideAtEnd = e.InUse
	if e.Outcome != hostlimit.TooManyConnections { // there, the others that were refused must not count
		e.InUse = max(e.InUse, p.beside)
	}
	if !g.host.IsBucket() { // buckets allow bursts
		p.login.spacing = p.login.spacing.After(e)
	}
	g.learn(p.login, e)
	g.dispatch(e.Now)
}

// Park ends a request whose connection stays reserved for a later one. Under a stated limit the request keeps its
// place, because the next in the queue would open one connection too many. The caller must still call [Pass.Leave].
func (p *Pass) Park() {
	if p == nil {
		return
	}
	p.markUnread()
	p.gate.all.mu.Lock()
	stated := slices.ContainsFunc(p.limiters, func(l *limiter) bool { return l.Stated })
	p.gate.all.mu.Unlock()
	if !stated {
		p.Leave()
	}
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
		p.countInUse(-1)
		p.releaseConn()
		if p.served {
			p.login.pause.Freed(now)
		}
		p.login.spare = slices.DeleteFunc(p.login.spare, func(other *Pass) bool { return other == p })
		for _, l := range p.limiters {
			l.release(p, now)
		}
	case left:
		return
	}
	p.state = left
	g.dispatch(now)
	for _, l := range p.limiters {
		l.closeSurplus()
	}
}
