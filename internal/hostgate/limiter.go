package hostgate

import (
	"slices"
	"time"

	"godwit/transfer/hostlimit"
)

const (
	// rateMargin widens the distance between requests, because the network does not preserve it exactly.
	rateMargin = 1.03
	// timerSlack is how late a request may begin without delaying the next. Timers are too coarse for high rates.
	timerSlack = time.Millisecond
)

// limiter applies one pair of limits to the requests that have it in common.
type limiter struct {
	Share
	// holders have a connection. bySide counts them.
	holders []*Pass
	bySide  [sides]int
	waiting int
	// conns are open or being opened. dials is nil unless a dial waits for a change of them.
	conns []*Conn
	dials chan struct{}
	// copiesWithin is set if the last request belonged to a copy within the host.
	copiesWithin bool
	// lastTurn is when the last request was due, and used when one last came or left.
	lastTurn, used time.Time
	// changed is when holders last changed.
	changed time.Time

	requests int64
	sent     hostlimit.Meter
}

// nextTurn returns when the rate allows another request.
func (l *limiter) nextTurn() time.Time {
	if l.RequestRate == 0 {
		return time.Time{}
	}
	return l.lastTurn.Add(time.Duration(rateMargin * float64(time.Second) / l.RequestRate))
}

// counts reports whether a request needs one of the connections.
func (l *limiter) counts(p *Pass) bool { return l.Stated || !p.request.Multiplexed }

// hasRoom reports whether a connection is free for a request. Each side of the copies within a host gets half
// of the connections, so that the other side can always proceed.
func (l *limiter) hasRoom(p *Pass) bool {
	if !l.counts(p) {
		return l.Connections > 0
	}
	if side := p.call.Side; side != Single && l.bySide[side] >= max(l.Connections/2, 1) {
		return false
	}
	return len(l.holders) < l.Connections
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
		l.changed = now
	}
}

func (l *limiter) release(p *Pass, now time.Time) {
	l.used = now
	if i := slices.Index(l.holders, p); i >= 0 {
		l.holders = slices.Delete(l.holders, i, i+1)
		l.bySide[p.call.Side]--
		l.changed = now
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
