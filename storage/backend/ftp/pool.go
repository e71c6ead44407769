package ftp

import (
	"cmp"
	"context"
	"errors"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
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

// maxRefusals is how often a request goes back to the host limiter after the server refused an additional connection.
const maxRefusals = 3

// borrow returns an idle connection from the pool, or opens a new one. If the server has no room for another, borrow
// waits for one of those that it accepted.
func (c *Client) borrow(ctx context.Context, to account) (on *conn, kept bool, err error) {
	request := hostgate.Request{Host: to.gate}
	if backend.IsPrefetch(ctx) {
		request.Accepted = place.SchemeNamed(to.scheme).Connections
		ctx = hostgate.WithClass(network.Optional(ctx), hostgate.Ahead)
	}
	for refusals := 0; ; refusals++ {
		pass, err := hostgate.Enter(ctx, request)
		if err != nil {
			return nil, false, err
		}
		on = c.take(to, pass)
		if kept = on != nil; !kept {
			on, err = c.connect(ctx, to, pass)
		}
		if err == nil {
			pass.Report(hostlimit.Served)
			on.pass = pass
			on.answered = false
			return on, kept, nil
		}
		crowded := c.quirksOf(to).sessions.Load() > 0 && turnsAway(network.Describe(ctx, err, to.host))
		if crowded && !errors.Is(err, backend.ErrBusy) { // connect has reported a reply
			pass.Report(hostlimit.TooManyConnections)
		}
		pass.Leave()
		if !crowded || pass.IsOptional() || refusals == maxRefusals {
			return nil, false, err
		}
	}
}

// turnsAway reports whether e is one of the ways in which a server or its firewall limits connections.
func turnsAway(e *errcode.Error) bool {
	return errors.Is(e, backend.ErrBusy) || e.Code == errcode.Reset || e.Code == errcode.Connect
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
