package hostgate

import (
	"slices"
	"time"

	"godwit/transfer/hostlimit"
)

const (
	// rateMargin lengthens the interval between requests by 3 %. Network delays vary, so requests that are
	// sent at exactly the allowed rate can arrive faster than that.
	rateMargin = 1.03
	// timerSlack is how late a request may begin without delaying the next one. Timers fire slightly late,
	// and without this allowance the gate would not reach high rates.
	timerSlack = time.Millisecond
)

// limiter enforces a connection limit and a request rate for one host, login or job.
type limiter struct {
	Share
	// holders are the admitted requests that count against the connection limit, oldest first. bySide counts them by
	// [Side]. waiting is the number of queued requests.
	holders []*Pass
	bySide  [sides]int
	waiting int
	// streams counts the holders that are streams. streamsPerConn of them count as one connection; see
	// [limiter.packing].
	streams, streamsPerConn int
	// conns holds the connections that are open or being opened, including idle ones. dials is used to wake goroutines
	// blocked in AwaitConn, and is nil if there are none.
	conns []*Conn
	dials chan struct{}
	// copiesWithin is set if the last request was part of a copy whose source and destination are both on this host.
	copiesWithin bool
	// lastTurn is the start of the current rate interval. used is when a request was last admitted or released.
	lastTurn, used time.Time
	// changed is the last time a request was added to or removed from holders.
	changed time.Time

	requests int64
	sent     hostlimit.Meter
	// siblings is nil unless other processes share the limits.
	siblings *siblingLimit
}

// nextTurn returns the earliest time at which the rate limit allows another request.
func (l *limiter) nextTurn() time.Time {
	if l.RequestRate == 0 {
		return time.Time{}
	}
	return l.lastTurn.Add(interval(l.RequestRate))
}

// interval returns the time between requests at a rate per second.
func interval(rate float64) time.Duration {
	return time.Duration(rateMargin * float64(time.Second) / rate)
}

// counts reports whether a request counts against the connection limit. A multiplexed request counts only if the limit
// was explicitly configured.
func (l *limiter) counts(p *Pass) bool { return l.Stated || !p.request.Multiplexed }

// limitFor returns the connection limit that applies to a request; see [Call.Connections].
func (l *limiter) limitFor(p *Pass) int {
	isStated := func(l *limiter) bool { return l.Stated }
	if p.call.Connections == 0 || l != &p.login.limiter || slices.ContainsFunc(p.limiters, isStated) {
		return l.Connections
	}
	return min(l.Connections, p.call.Connections)
}

// hasCapacity reports whether a connection is free for a request.
func (l *limiter) hasCapacity(p *Pass) bool {
	if !l.counts(p) {
		return l.Connections > 0
	}
	if side := p.call.Side; side != Single && l.bySide[side] >= max(l.limitFor(p)/2, 1) {
		// Each same-host copy opens its source before its destination. If sources could take all connections, the
		// copies would stall or have to exceed the limit, so each side gets at most half. See
		// TestSourcesLeaveRoomForTheirDestinations.
		return false
	}
	if p.mayStream() {
		return l.exclusive()+l.streams/l.packing() < l.Connections
	}
	return l.load() < l.limitFor(p)
}

func (l *limiter) admit(p *Pass, now time.Time) {
	l.lastTurn = later(l.nextTurn(), now.Add(-timerSlack))
	l.requests++
	l.copiesWithin = p.call.Side != Single
	l.sent = l.sent.Add(now)
	l.used = now
	if l.counts(p) {
		l.holders = append(l.holders, p)
		l.bySide[p.call.Side]++
		if p.isStream {
			l.streams++
		}
		l.changed = now
	}
}

func (l *limiter) release(p *Pass, now time.Time) {
	l.used = now
	if i := slices.Index(l.holders, p); i >= 0 {
		l.holders = slices.Delete(l.holders, i, i+1)
		l.bySide[p.call.Side]--
		if p.isStream {
			l.streams--
		}
		l.changed = now
		l.returnPlaces()
	}
}

func (l *limiter) isUnused(now time.Time) bool {
	return len(l.holders)+len(l.conns)+l.waiting == 0 && now.Sub(l.used) > hostlimit.Memory && now.After(l.nextTurn())
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
