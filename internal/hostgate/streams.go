package hostgate

import (
	"slices"

	"godwit/transfer/hostlimit"
)

// A stream is a small read that may share an HTTP/2 connection. Several streams count as one connection under the
// default limit, and under a limit that was learned from refused connections. Everywhere else, a stream is an ordinary
// request: under stated limits, under limits learned from responses, and in the congestion windows.

// mayStream reports whether a request may share a connection. Nested requests and those of a copy within one host need
// their own, because other requests may be waiting for them to finish. A host that throttles gains nothing from streams.
func (p *Pass) mayStream() bool {
	isIndependent := p.class != Extra && p.call.Side == Single && p.call.outer == nil
	return p.request.MayStream && isIndependent && p.login.RequestRate == 0
}

// fitsLimits reports whether a request can be admitted without an overdraft, which is a whole connection.
func (p *Pass) fitsLimits() bool {
	return !slices.ContainsFunc(p.limiters, func(l *limiter) bool { return !l.hasCapacity(p) })
}

// StreamConns returns the number of connections that the host's streams may use together, or 0 if the request is not a
// stream. Further connections must be left to become idle, so that other requests can replace them.
func (p *Pass) StreamConns() int {
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	if !p.isStream {
		return 0
	}
	room := hostlimit.MaxConnections
	for _, l := range p.limiters {
		room = min(room, l.Connections-l.exclusive())
	}
	return max(room, 1)
}

// IsAlone reports whether the request was the only one of its login when it was admitted.
func (p *Pass) IsAlone() bool { return p.connsAtStart <= 1 }

// AllowStreams sets how many streams or multiplexed requests the request's host accepts at once, or 0 if each request
// needs a connection. p may be nil.
func (p *Pass) AllowStreams(n int) {
	if p == nil {
		return
	}
	g := p.gate
	g.all.mu.Lock()
	defer g.all.mu.Unlock()
	p.login.maxStreams = n
	p.login.set(p.login.learner)
	if perConn := n / hostlimit.ServerConnections; perConn != g.shared.streamsPerConn {
		g.shared.streamsPerConn = perConn
		g.all.notify()
	}
}

// Share records that a connection that was dialed for the request will carry streams. It no longer belongs to its pool.
// The request uses it unless it has found another one, so that it is not evicted before its first stream.
func (p *Pass) Share(c *Conn) {
	c.update(func() {
		c.pool = nil
		if p.state == admitted && p.conn == nil {
			p.use(c)
		}
	})
}

// Unshare records that a stream occupies a whole connection after all.
func (p *Pass) Unshare() {
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	if !p.isStream || p.state != admitted {
		return
	}
	p.isStream = false
	for _, l := range p.limiters {
		l.streams--
	}
	if c := p.conn; c != nil && !c.closed {
		c.countFor(p.limiters) // a stream of another job may have used it last
	}
}

// StreamsPerConnection returns how many small requests to a host count as one connection of this node's share.
func (gs *Gates) StreamsPerConnection(host hostlimit.Key) int {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	if g := gs.gates[host]; g != nil {
		return g.shared.packing()
	}
	return 1
}

// packing returns how many streams count as one connection.
func (l *limiter) packing() int {
	if l.Stated {
		return 1
	}
	return max(l.streamsPerConn, 1)
}

// exclusive returns the number of holders that are not streams.
func (l *limiter) exclusive() int { return len(l.holders) - l.streams }

// load returns how many connections the holders count as. It rounds down, or each stream that ends would make room only
// for another stream, and other requests would starve.
func (l *limiter) load() int {
	return l.exclusive() + max(l.streams/l.packing(), min(l.streams, 1))
}
