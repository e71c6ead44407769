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
	// If a new connection gets no response within turnTimeout, the server may be waiting for an older connection to
	// close, so idle connections to it are closed. To allow for the handshakes with a distant server, the timeout is
	// extended by turnTrips times the fastest response time, up to a total of maxTurnTimeout.
	turnTimeout    = 500 * time.Millisecond
	turnTrips      = 4
	maxTurnTimeout = 5 * time.Second
	// turnInterval is the interval between checks for idle connections. It is also the minimum time a connection must
	// be idle before it is closed.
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
	// check is the timer for the next idle connection check, or nil if none is scheduled.
	check *time.Timer
	// fastest is the shortest time from a request to the first byte of its response, or 0.
	fastest time.Duration
}

// dialState tracks the state of a connection from the time dialing begins.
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

// join registers a new connection to address and returns its state.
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

// drop marks the connection for closing if it has been idle long enough, and reports whether it is marked. A marked
// connection accepts no more requests.
func (p *dialState) drop() bool {
	p.turns.mu.Lock()
	defer p.turns.mu.Unlock()
	if p.idle && time.Since(p.since) >= turnInterval {
		p.dropped = true
	}
	return p.dropped
}

// scheduleCheck starts the timer that checks whether idle connections are blocking a new one, unless it is already
// running or there is only one connection. The caller must hold the mutex.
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

// requested records the start of a request. It returns false if the connection is about to be closed and must not be
// used.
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
