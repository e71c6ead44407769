package ftp

import (
	"cmp"
	"context"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/storage/backend/walk"
	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
)

// maxIdle is the maximum number of idle connections per account.
const maxIdle = 16

// command calls run with an idle or a new connection. The commands that run sends must be
// idempotent. On success, the caller must return the connection to the pool.
func (c *Client) command(ctx context.Context, to account, run func(*conn) error) (*conn, error) {
	ctx, cancel := hostgate.WithTimeout(ctx, cmp.Or(to.network.FirstByteTimeout, openTimeout))
	defer cancel()
	for {
		on, kept, err := c.borrow(ctx, to)
		if err != nil {
			return nil, err
		}
		done := on.within(ctx)
		err = run(on)
		// An idle connection may have been closed in the meantime.
		stale := kept && on.lost && !isRefusal(err)
		if err != nil {
			on.leave()
		}
		done()
		if err == nil {
			return on, nil
		}
		c.give(on)
		if !stale || ctx.Err() != nil {
			return nil, err
		}
	}
}

// working returns an idle connection that still responds, or a new one.
func (c *Client) working(ctx context.Context, to account) (*conn, error) {
	for {
		on, kept, err := c.borrow(ctx, to)
		if !kept {
			return on, err
		}
		done := on.within(ctx)
		_ = on.ping() // a failure marks the connection as lost
		done()
		if !on.lost {
			return on, nil
		}
		c.give(on)
	}
}

// borrow returns an idle connection from the pool, or opens a new one.
func (c *Client) borrow(ctx context.Context, to account) (on *conn, kept bool, err error) {
	request := hostgate.Request{Host: to.gate}
	if walk.IsAhead(ctx) {
		request.Accepted = place.SchemeNamed(to.scheme).Connections
		ctx = hostgate.WithClass(network.Optional(ctx), hostgate.Ahead)
	}
	pass, err := hostgate.Enter(ctx, request)
	if err != nil {
		return nil, false, err
	}
	on = c.take(to, pass)
	kept = on != nil
	if !kept {
		if on, err = c.connect(ctx, to, pass); err != nil {
			pass.Leave()
			return nil, false, err
		}
	}
	pass.Report(hostlimit.Served)
	on.pass = pass
	return on, kept, nil
}

// take returns an idle connection, or nil if there is none.
func (c *Client) take(to account, pass *hostgate.Pass) *conn {
	c.mu.Lock()
	defer c.mu.Unlock()
	for n := len(c.idle[to]); n > 0; n-- {
		on := c.idle[to][n-1]
		c.idle[to] = c.idle[to][:n-1]
		if on.idle.Stop() && pass.Use(on.counted) {
			return on
		}
		on.disconnect()
	}
	delete(c.idle, to)
	return nil
}

// give returns a connection to the pool, if it is still usable.
func (c *Client) give(on *conn) {
	defer on.pass.Leave()
	c.mu.Lock()
	defer c.mu.Unlock()
	if on.lost || on.away || len(c.idle[on.account]) >= maxIdle {
		on.disconnect()
		return
	}
	on.idle = time.AfterFunc(on.transport.Config().IdleTimeout, panics.Guard(context.Background(), on.disconnect))
	c.idle[on.account] = append(c.idle[on.account], on)
}

// release changes back to the login folder and returns the connection to the pool.
func (c *Client) release(ctx context.Context, on *conn) {
	if on.away {
		done := on.withinTime(ctx, closeTimeout)
		on.leave()
		done()
	}
	c.give(on)
}

// Close closes idle connections. Open bodies are not affected.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, kept := range c.idle {
		for _, on := range kept {
			on.idle.Stop()
			on.disconnect()
		}
	}
	clear(c.idle)
}
