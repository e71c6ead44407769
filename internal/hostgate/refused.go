package hostgate

import (
	"slices"
	"time"

	"godwit/transfer/hostlimit"
)

const (
	// refusedToLower is how many connections in a row must be refused before the limit is lowered, so that an occasional
	// failure does not slow down other requests.
	refusedToLower = 3
	// acceptWait is how long a refused connection waits to see whether the server accepts the others that are being
	// opened. A refusal takes one round trip, and so arrives before their handshakes are complete.
	acceptWait = 2 * time.Second
)

// Accepted records that the server has taken a connection from [Pass.AwaitConn] into service.
func (c *Conn) Accepted() {
	c.update(func() {
		c.accepted = true
		c.login.refusedConns = 0
	})
}

// Refused is like [Conn.Closed] for a connection from [Pass.AwaitConn] that the server has refused or reset unused. It
// reports whether the server has accepted others, and so may be limiting their number. If that happens repeatedly, the
// open connections become the login's limit.
func (c *Conn) Refused() (limited bool) {
	if c == nil {
		return false
	}
	g := c.gate
	l := c.login
	c.all.mu.Lock()
	defer c.all.mu.Unlock()
	c.forget()
	limited = c.awaitAccepted(l)
	now := time.Now()
	switch {
	case limited:
		l.refusedConns++
		if l.refusedConns >= refusedToLower {
			l.limitsConns = true
			g.learn(l, hostlimit.Event{Outcome: hostlimit.TooManyConnections, Now: now, InUse: len(l.conns) + 1})
		}
	case l.limitsConns && len(l.conns) == 0:
		// A server that shuts down refuses new connections before it closes the old ones. That was no limit, and must
		// not slow down the requests after its restart.
		l.limitsConns = false
		g.learn(l, hostlimit.Event{Outcome: hostlimit.Down, Now: now})
	}
	return limited
}

// awaitAccepted reports whether a login has a connection that the server has accepted. It releases the lock while it
// waits for those that are being opened.
func (c *Conn) awaitAccepted(l *login) bool {
	timeout := time.After(acceptWait)
	for !slices.ContainsFunc(l.conns, func(other *Conn) bool { return other.accepted }) {
		if len(l.conns) == 0 || timeout == nil {
			return false
		}
		changed := l.connsChange()
		c.all.mu.Unlock()
		select {
		case <-changed:
		case <-timeout:
			timeout = nil
		}
		c.all.mu.Lock()
	}
	return true
}
