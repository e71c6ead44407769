package network

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"godwit/internal/panics"
)

const (
	// turnTimeout is how long a new connection waits for its first response before idle connections to the same server
	// are closed. To cover the handshakes with a distant server, it is extended by turnTrips times the fastest response
	// time, up to a total of maxTurnTimeout.
	turnTimeout    = 500 * time.Millisecond
	turnTrips      = 4
	maxTurnTimeout = 5 * time.Second
	// turnInterval is the time between two checks. It is also how long a connection must have been
	// idle before a check closes it.
	turnInterval = 50 * time.Millisecond
)

// turns keeps idle connections from blocking new connections to the same server. Some small servers
// handle only one or a few connections at a time, each until the client closes it, and leave
// further connections waiting in their listen queue. The zero value is ready to use.
type turns struct {
	mu      sync.Mutex // guards all queues and places
	servers map[string]*queue
}

// queue holds the connections to one address.
type queue struct {
	address string
	places  map[*dialState]struct{}
	// check is nil unless a check is scheduled.
	check *time.Timer
	// fastest is the shortest time from a request to the first byte of its response, or 0.
	fastest time.Duration
}

// dialState is the state of a connection, from the start of its dial.
type dialState struct {
	turns *turns
	queue *queue
	// ctx is the context of the dial. It is used only to report panics.
	ctx  context.Context
	conn io.Closer
	// served is set once the server has sent data.
	served atomic.Bool
	// awaiting is set between a request and the first byte of its response.
	awaiting atomic.Bool
	// idle is set if the connection is open and has no request. since is when idle last changed.
	idle  bool
	since time.Time
	// dropped is set once the connection is selected for closing.
	dropped bool
}

// join adds a connection that is being opened.
func (t *turns) join(ctx context.Context, address string) *dialState {
	t.mu.Lock()
	defer t.mu.Unlock()
	q := t.servers[address]
	if q == nil {
		if t.servers == nil {
			t.servers = map[string]*queue{}
		}
		q = &queue{address: address, places: map[*dialState]struct{}{}}
		t.servers[address] = q
	}
	p := &dialState{turns: t, queue: q, since: time.Now(), ctx: ctx}
	q.places[p] = struct{}{}
	p.scheduleCheck()
	return p
}

// check closes the idle connections of a queue if a new connection has waited too long.
func (t *turns) check(q *queue) {
	t.mu.Lock()
	q.check = nil
	var idle []*dialState
	blocked := false
	timeout := min(turnTimeout+turnTrips*q.fastest, maxTurnTimeout)
	for p := range q.places {
		switch {
		case p.idle:
			idle = append(idle, p)
		case !p.served.Load():
			blocked = blocked || time.Since(p.since) >= timeout
			p.scheduleCheck()
		}
	}
	t.mu.Unlock()
	if !blocked {
		return
	}
	// Check each connection again, because it may get a request while the others are being closed.
	for _, p := range idle {
		if p.drop() {
			_ = p.conn.Close() // net/http notices, and drops the connection
		}
	}
}

// drop reports whether a connection has been idle long enough to be closed. If so, it accepts no more requests.
func (p *dialState) drop() bool {
	p.turns.mu.Lock()
	defer p.turns.mu.Unlock()
	if p.idle && time.Since(p.since) >= turnInterval {
		p.dropped = true
	}
	return p.dropped
}

// scheduleCheck must be called with the mutex held.
func (p *dialState) scheduleCheck() {
	if q := p.queue; q.check == nil && len(q.places) > 1 {
		q.check = time.AfterFunc(turnInterval, panics.Guard(p.ctx, func() { p.turns.check(q) }))
	}
}

func (p *dialState) connected(conn io.Closer) {
	p.turns.mu.Lock()
	defer p.turns.mu.Unlock()
	p.conn = conn
	p.idle = true
	p.since = time.Now()
}

// requested records the start of a request, and reports whether the connection may send it.
func (p *dialState) requested() bool {
	p.turns.mu.Lock()
	defer p.turns.mu.Unlock()
	if p.dropped {
		return false
	}
	p.idle = false
	p.since = time.Now()
	p.awaiting.Store(true)
	if !p.served.Load() {
		p.scheduleCheck()
	}
	return true
}

// received records that response data arrived. complete is set at the end of the response.
func (p *dialState) received(complete bool) {
	p.served.Store(true)
	first := p.awaiting.Swap(false)
	if !first && !complete {
		return
	}
	p.turns.mu.Lock()
	defer p.turns.mu.Unlock()
	if took := time.Since(p.since); first && (p.queue.fastest == 0 || took < p.queue.fastest) {
		p.queue.fastest = max(took, time.Nanosecond)
	}
	if complete {
		p.idle = true
		p.since = time.Now()
	}
}

// leave removes a connection. It may be called repeatedly.
func (p *dialState) leave() {
	p.turns.mu.Lock()
	defer p.turns.mu.Unlock()
	q := p.queue
	delete(q.places, p)
	if len(q.places) > 0 || p.turns.servers[q.address] != q {
		return
	}
	delete(p.turns.servers, q.address)
	if q.check != nil {
		q.check.Stop()
	}
}
