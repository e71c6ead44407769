package hostgate

import (
	"slices"
	"time"
)

// An overdraft admits one request beyond a limit on connections. These are the times for which all holders of
// connections must have been idle first. Writes get the overdraft before reads, because a write consumes the
// bytes and frees the memory that other requests wait for.
const (
	writeOverdraftAfter = 2 * time.Second
	readOverdraftAfter  = 5 * time.Second
)

// stalledAfter is how long all holders must have been idle before [Usage] reports the gate as stalled, so
// that other nodes may get its connections. Two nodes may each hold the connections that the other needs. The
// time is longer than the usual wait for a node's share of another host.
const stalledAfter = time.Minute

// loanAfter is how long the same requests must have held all connections before one more connection is lent.
const loanAfter = 2 * time.Second

// mayOverdraw reports whether a request may begin although a limiter has no room for it.
func (g *gate) mayOverdraw(l *limiter, p *Pass, now time.Time) bool {
	if len(l.holders) == 0 {
		// The limit is 0, for example while the node waits for its share of the host. No request of this
		// limiter holds a connection, so there is no deadlock to end.
		return false
	}
	isDefault := l == &g.shared && !l.Stated
	mayBorrow := isDefault || p.class == AfterCheck
	if mayBorrow && len(l.holders) <= l.Connections && now.Sub(l.heldSince()) >= loanAfter {
		// Large downloads hold all connections for hours, and a short request arrives. Under a default limit
		// it may borrow one connection, or a listing would wait for hours because of a limit that the user
		// never set (TestDefaultLimitLendsOneConnection). The removal of a moved file may borrow one under
		// any limit. The longer it waits after its check, the more likely it removes a newer file that was
		// never copied (TestRemovalAfterACheckBorrowsOneConnection).
		return true
	}
	// A download holds the last connection, and nobody reads its body until an upload has taken its bytes or
	// freed memory. That upload needs a connection too, so under a strict limit both would wait forever. If
	// all holders have been waiting for this process and not for the server, one more request therefore
	// begins. TestUnreadBodyCausesNoDeadlock and TestCopiesInOppositeDirectionsEnd show this.
	return l.isIdleSince(now.Add(-p.overdraftAfter()))
}

// isIdleSince reports whether a limiter has holders, and all of them have been idle since t.
func (l *limiter) isIdleSince(t time.Time) bool {
	isActive := func(p *Pass) bool { return !p.isIdleSince(t) }
	return len(l.holders) > 0 && !slices.ContainsFunc(l.holders, isActive)
}

// heldSince returns when the newest holder was admitted. The limiter must have holders.
func (l *limiter) heldSince() time.Time { return l.holders[len(l.holders)-1].began }

// overdraftAfter returns how long all holders must have been idle before the request gets an overdraft.
func (p *Pass) overdraftAfter() time.Duration {
	outer := p.call.outer
	switch {
	case p.call.Side == Destination, outer != nil && outer.usedGate(p.gate):
		// A file is copied within a host that allows one connection. One side of the copy holds that
		// connection, and this request is the other side. The deadlock is certain, so a delay would only add
		// seconds to each file. TestUploadOpensItsSourceOnTheSameHost shows this.
		return 0
	case p.call.Writes, outer != nil:
		return writeOverdraftAfter
	}
	return readOverdraftAfter
}

// isIdleSince reports whether a request has been waiting for this process, and not for its server, since t.
// That is the case while a request made within its call is queued, or while its body is not being read.
func (p *Pass) isIdleSince(t time.Time) bool {
	if p.call.innerWaiting > 0 {
		return !p.call.innerSince.After(t)
	}
	unread := time.Duration(p.unreadSince.Load())
	return unread >= 0 && !p.began.Add(unread).After(t)
}
