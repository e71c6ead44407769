package hostgate

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"
)

var errEnded = errors.New("request finished without using this connection")

// Conn tracks a connection from the time it is dialed until it is closed, and counts it against the limits of the last
// request that used it. Once all its requests have finished, the connection is idle and the gate may close it. A Conn
// is safe for concurrent use. A nil Conn is never counted or closed.
type Conn struct {
	all *Gates
	// pool identifies the connection pool that owns the connection, as passed to AwaitConn. It may be nil.
	pool any
	// gate and login are those of the request that called AwaitConn, or nil. accepted is set by [Conn.Accepted].
	gate     *gate
	login    *login
	accepted bool
	// socket is nil during the dial.
	socket   io.Closer
	limiters []*limiter
	// users counts active requests and Hold calls. used is when the last of them finished.
	users  int
	used   time.Time
	closed bool
}

// NewConn registers a dedicated connection that the request is about to open. At the limit, it evicts an idle
// connection.
func (p *Pass) NewConn() *Conn {
	if p == nil {
		return nil
	}
	c := &Conn{all: p.gate.all}
	c.all.mu.Lock()
	defer c.all.mu.Unlock()
	p.evictIdle(nil)
	p.use(c)
	return c
}

// AwaitConn is like [Pass.NewConn] for a net/http connection pool, but blocks until the limits allow another
// connection. pool is any comparable value that identifies the pool. AwaitConn fails if the request finishes or ctx is
// done.
func (p *Pass) AwaitConn(ctx context.Context, pool any) (*Conn, error) {
	if p == nil {
		return nil, nil
	}
	all := p.gate.all
	all.mu.Lock()
	defer all.mu.Unlock()
	for p.state != left && ctx.Err() == nil {
		// Package net/http completes a dial even if the request gets another connection first. If every dial started
		// immediately, these unused connections would exceed the limit, and the server might reject the user. So wait
		// while the limit is reached or the request already has a connection. Idle connections of the same pool are not
		// evicted, because the pool is about to reuse them. See TestDialWaitsForItsOwnPoolAndReplacesAnother.
		if (p.conn == nil || p.conn.closed) && p.evictIdle(pool) {
			c := &Conn{all: all, pool: pool, gate: p.gate, login: p.login}
			c.countFor(p.limiters)
			return c, nil
		}
		changed := p.gate.shared.connsChange()
		all.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		all.mu.Lock()
	}
	return nil, errEnded
}

// Use marks a connection as in use until the request finishes. It returns false if the connection is closed.
func (p *Pass) Use(c *Conn) bool {
	if c == nil {
		return true
	}
	c.all.mu.Lock()
	defer c.all.mu.Unlock()
	switch {
	case c.closed:
		return false
	case p == nil || p.gate.all != c.all:
		// The request was not admitted by the Gates that track this connection, so they will not be notified when it
		// finishes. Stop tracking the connection, or it could be closed as idle in the middle of the request.
		c.countFor(nil)
	case p.state == admitted:
		p.use(c)
	}
	return true
}

func (p *Pass) use(c *Conn) {
	p.releaseConn()
	p.conn = c
	c.users++
	c.countFor(p.limiters)
}

func (p *Pass) releaseConn() {
	if c := p.conn; c != nil {
		c.users--
		c.used = time.Now()
		p.conn = nil
	}
}

// evictIdle closes idle connections outside pool until the host's and the job's limits allow one more connection, and
// reports whether it succeeded. A learned limit applies only if it comes from refused connections.
func (p *Pass) evictIdle(pool any) bool {
	for _, l := range p.limiters {
		applies := l != &p.login.limiter || p.login.limitsConns
		allowed := l.allowedConns()
		if !l.Stated {
			// When streams fall back to HTTP/1.1, the load exceeds the limit. The requests then take turns on the
			// connections that they were admitted for.
			allowed = min(allowed, max(l.Connections, p.allowedConns, 1))
		}
		if applies && l.counts(p) && !l.closeIdle(allowed-1, pool) {
			return false
		}
	}
	return true
}

// Opened records a successful dial. The gate holds its lock when it closes socket, so socket.Close must neither block
// nor call the gate.
func (c *Conn) Opened(socket io.Closer) {
	c.update(func() {
		c.socket = socket
		c.used = time.Now()
	})
}

// Closed records that the connection was closed or its dial failed. It may be called repeatedly.
func (c *Conn) Closed() { c.update(c.forget) }

// Hold keeps the gate from closing a connection that has no request, until [Conn.Release] is called.
func (c *Conn) Hold() { c.update(func() { c.users++ }) }

// Release undoes one call of [Conn.Hold].
func (c *Conn) Release() { c.update(func() { c.users-- }) }

// update calls change with the lock held, and then enforces the limits.
func (c *Conn) update(change func()) {
	if c == nil {
		return
	}
	c.all.mu.Lock()
	defer c.all.mu.Unlock()
	change()
	for _, l := range c.limiters {
		l.closeSurplus()
	}
}

func (c *Conn) forget() {
	c.closed = true
	c.countFor(nil)
}

// countFor makes the connection count against the given limiters instead of its current ones.
func (c *Conn) countFor(limiters []*limiter) {
	if slices.Equal(c.limiters, limiters) {
		return
	}
	for _, l := range c.limiters {
		l.conns = slices.DeleteFunc(l.conns, func(other *Conn) bool { return other == c })
		l.wakeDials()
	}
	c.limiters = limiters
	for _, l := range limiters {
		l.conns = append(l.conns, c)
	}
}

// allowedConns returns how many connections may be open. Each admitted request may have one, even if the
// request was admitted beyond the limit.
func (l *limiter) allowedConns() int {
	if l.Connections == 1 && l.copiesWithin {
		// A copy within one host needs two connections even at a limit of one. If the gate closed the second
		// connection after each file, the next file would have to connect and log in again.
		return max(2, len(l.holders))
	}
	return max(l.Connections, l.load())
}

// closeSurplus closes idle connections in excess of an explicitly configured limit. Under a default limit they are left
// open, because this node's share of that limit changes often and each change would force reconnects.
func (l *limiter) closeSurplus() {
	if l.Stated {
		l.closeIdle(l.allowedConns(), nil)
	}
	l.wakeDials()
}

// closeIdle closes idle connections until at most keep are open, and reports whether it succeeded. It skips connections
// of the pool except. The least recently used connection is closed first, because a pool may be about to reuse its most
// recent one.
func (l *limiter) closeIdle(keep int, except any) bool {
	for len(l.conns) > keep {
		idle := slices.DeleteFunc(slices.Clone(l.conns), func(c *Conn) bool {
			return c.users > 0 || c.socket == nil || (except != nil && c.pool == except)
		})
		if len(idle) == 0 {
			return false
		}
		oldest := slices.MinFunc(idle, func(a, b *Conn) int { return a.used.Compare(b.used) })
		_ = oldest.socket.Close() // the connection is idle, so an error loses no data
		oldest.forget()
	}
	return true
}

// connsChange returns a channel that is closed when a waiting dial should check the limits again.
func (l *limiter) connsChange() <-chan struct{} {
	if l.dials == nil {
		l.dials = make(chan struct{})
	}
	return l.dials
}

func (l *limiter) wakeDials() {
	if l.dials != nil {
		close(l.dials)
		l.dials = nil
	}
}
