package hostgate

import "time"

// A request may hold a connection while it waits for another request: a download for the upload of its bytes, or
// for memory that an upload has, and an upload for its source. If all holders of a limiter wait in this way, only
// one more connection can end the deadlock. Writes get it first, because they free what others wait for.
const (
	writeOverdraftAfter = 2 * time.Second
	readOverdraftAfter  = 5 * time.Second
)

// stalledAfter is when idle holders may be in a deadlock with other nodes. It is longer than the usual wait for
// a share of another host.
const stalledAfter = time.Minute

// loanAfter is how long all default connections of a host may be held before one more is lent, so that a listing
// does not wait for hours behind large files.
const loanAfter = 2 * time.Second

// mayOverdraw reports whether a request may begin although a limiter has no room for it.
func (g *gate) mayOverdraw(l *limiter, p *Pass, now time.Time) bool {
	if len(l.holders) == 0 {
		return false
	}
	isDefault := l == &g.shared && !l.Stated
	mayBorrow := isDefault || p.afterCheck
	if mayBorrow && len(l.holders) <= l.Connections && now.Sub(l.heldSince()) >= loanAfter {
		return true
	}
	return l.isIdleSince(now.Add(-p.overdraftAfter()))
}

// isIdleSince reports whether a limiter has holders, and all of them have been idle since t.
func (l *limiter) isIdleSince(t time.Time) bool {
	for _, holder := range l.holders {
		if !holder.isIdleSince(t) {
			return false
		}
	}
	return len(l.holders) > 0
}

// heldSince returns when the last of the holders began.
func (l *limiter) heldSince() time.Time { return l.holders[len(l.holders)-1].began }

// overdraftAfter returns how long all holders must have been idle. The second half of a copy within the host
// need not wait, because the first half is known to wait for it.
func (p *Pass) overdraftAfter() time.Duration {
	outer := p.call.outer
	switch {
	case p.call.Side == Destination, outer != nil && outer.usedGate(p.gate):
		return 0
	case p.call.Writes, outer != nil:
		return writeOverdraftAfter
	}
	return readOverdraftAfter
}

// isIdleSince reports whether a request has been waiting for this process, and not for its server, since t.
func (p *Pass) isIdleSince(t time.Time) bool {
	if p.call.innerWaiting > 0 {
		return !p.call.innerSince.After(t)
	}
	unread := time.Duration(p.unreadSince.Load())
	return unread >= 0 && !p.began.Add(unread).After(t)
}
