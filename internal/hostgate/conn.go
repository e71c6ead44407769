package hostgate

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"
)

var errEnded = errors.New("the request has ended without this connection")

// Conn counts a connection against the limits of its last request, from the dial until it is closed. The
// connection is idle when all its requests have left, and the gate may then close it. A Conn is safe for
// concurrent use. A nil Conn is never counted or closed.
type Conn struct {
	all *Gates
	// pool is the argument of AwaitConn, or nil.
	pool any
	// socket is nil during the dial.
	socket   io.Closer
	limiters []*limiter
	// users counts requests and calls of Hold. used is when the last of them ended.
	users  int
	used   time.Time
	closed bool
}

// NewConn counts a connection that the request is about to open for itself. At a limit, the new connection
// replaces an idle one.
func (p *Pass) NewConn() *Conn {
	if p == nil {
		return nil
	}
	c := &Conn{all: p.gate.all}
	c.all.mu.Lock()
	defer c.all.mu.Unlock()
	p.makeRoom(nil)
	p.use(c)
	return c
}

// AwaitConn is like [Pass.NewConn] for a pool of package net/http, which any comparable value identifies. Such a
// pool gives a request the first connection that becomes free, and completes the request's dial nevertheless.
// Those dials would exceed the limit, so AwaitConn waits for room. It fails when the request or ctx ends.
func (p *Pass) AwaitConn(ctx context.Context, pool any) (*Conn, error) {
	if p == nil {
		return nil, nil
	}
	all := p.gate.all
	all.mu.Lock()
	defer all.mu.Unlock()
	for p.state != left && ctx.Err() == nil {
		if (p.conn == nil || p.conn.closed) && p.makeRoom(pool) {
			c := &Conn{all: all, pool: pool}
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

// Use records that the request uses a connection until it leaves. It returns false if the connection is closed.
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
		c.countFor(nil) // the gate would not know when the connection is idle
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

// makeRoom closes idle connections of other pools until one more fits, and reports whether it does.
func (p *Pass) makeRoom(pool any) bool {
	for _, l := range p.limiters {
		if l != &p.login.limiter && l.counts(p) && !l.closeIdle(l.allowedConns()-1, pool) {
			return false
		}
	}
	return true
}

// Opened ends the dial. The gate closes socket under its lock, so that call must neither wait nor use the gate.
func (c *Conn) Opened(socket io.Closer) {
	c.update(func() {
		c.socket = socket
		c.used = time.Now()
	})
}

// Closed records that the connection was closed, or that its dial has failed. It may be called repeatedly.
func (c *Conn) Closed() { c.update(c.forget) }

// Hold keeps the gate from closing a connection that has no request, until [Conn.Release] is called.
func (c *Conn) Hold() { c.update(func() { c.users++ }) }

// Release undoes one call of [Conn.Hold].
func (c *Conn) Release() { c.update(func() { c.users-- }) }

// update makes a change under the lock, and then applies the limits.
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

// allowedConns returns how many connections may be open. Each admitted request gets one, also in an overdraft.
func (l *limiter) allowedConns() int {
	if l.Connections == 1 && l.copiesWithin {
		return max(2, len(l.holders)) // otherwise each file would need another login
	}
	return max(l.Connections, len(l.holders))
}

// closeSurplus closes the idle connections beyond a stated limit. The shares of a default limit change too often.
func (l *limiter) closeSurplus() {
	if l.Stated {
		l.closeIdle(l.allowedConns(), nil)
	}
	l.wakeDials()
}

// closeIdle closes idle connections, except those of a pool, until at most keep connections are open. It reports
// whether it has succeeded. The oldest go first, because a pool may just be handing out its newest.
func (l *limiter) closeIdle(keep int, except any) bool {
	for len(l.conns) > keep {
		idle := slices.DeleteFunc(slices.Clone(l.conns), func(c *Conn) bool {
			return c.users > 0 || c.socket == nil || (except != nil && c.pool == except)
		})
		if len(idle) == 0 {
			return false
		}
		oldest := slices.MinFunc(idle, func(a, b *Conn) int { return a.used.Compare(b.used) })
		_ = oldest.socket.Close() // nothing is being sent
		oldest.forget()
	}
	return true
}

// connsChange returns a channel that is closed when a waiting dial should look again.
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
