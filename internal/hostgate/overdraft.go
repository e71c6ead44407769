package hostgate

import (
	"slices"
	"time"
)

// To break deadlocks, one request may exceed a connection limit once all requests that hold a connection have been idle
// for this long. Writes wait less than reads, because a write consumes the data and frees the memory that other
// requests are waiting for.
const (
	writeOverdraftAfter = 2 * time.Second
	readOverdraftAfter  = 5 * time.Second
)

// stalledAfter is how long all requests that hold a connection must be idle before [Usage] reports the gate as stalled,
// which lets other nodes take over its connections. This breaks deadlocks in which two nodes each hold connections that
// the other needs. It is longer than a node usually waits to be granted connections to another host.
const stalledAfter = time.Minute

// loanAfter is how long a full limiter must go without admitting a request before it may allow one connection beyond
// its limit.
const loanAfter = 2 * time.Second

// mayOverdraw reports whether a request may exceed the limiter's connection limit, which is allowed in order to avoid
// starvation and deadlock.
func (g *gate) mayOverdraw(l *limiter, p *Pass, now time.Time) bool {
	if len(l.holders) == 0 {
		// The limit is 0, for example while the node waits for its share of the host. No request holds a connection, so
		// there is no deadlock to break.
		return false
	}
	isDefault := (l == &g.shared && !l.Stated) || l.limitFor(p) < l.Connections
	mayBorrow := isDefault || p.class == AfterCheck
	if mayBorrow && l.load() <= l.limitFor(p) && now.Sub(l.heldSince()) >= loanAfter {
		// Large downloads can hold all connections for hours. Under a default limit, allow one extra connection, so
		// that a listing is not blocked by a limit that the user never set (TestDefaultLimitLendsOneConnection). The
		// request that deletes the source of a move may use an extra connection under any limit, because the longer it
		// waits after checking the file, the more likely it is to delete a newer file that was never copied
		// (TestRemovalAfterACheckBorrowsOneConnection).
		return true
	}
	// A download may hold the last connection while it is blocked on an upload that must consume its data or free
	// memory. The upload needs a connection too, so a strict limit would deadlock. Admit one more request if all active
	// requests are waiting for this process rather than for the server. See TestUnreadBodyCausesNoDeadlock and
	// TestCopiesInOppositeDirectionsEnd.
	return l.isIdleSince(now.Add(-p.overdraftAfter()))
}

// isIdleSince reports whether the limiter has active requests and all of them have been idle since t.
func (l *limiter) isIdleSince(t time.Time) bool {
	isActive := func(p *Pass) bool { return !p.isIdleSince(t) }
	return len(l.holders) > 0 && !slices.ContainsFunc(l.holders, isActive)
}

// heldSince returns the time at which the most recent active request was admitted. There must be at least one.
func (l *limiter) heldSince() time.Time { return l.holders[len(l.holders)-1].began }

// overdraftAfter returns how long all active requests must have been idle before p may exceed the connection limit.
func (p *Pass) overdraftAfter() time.Duration {
	outer := p.call.outer
	switch {
	case p.call.Side == Destination, outer != nil && outer.usedGate(p.gate):
		// This request is one side of a copy within a host that allows one connection, and the other side holds that
		// connection. The deadlock is certain, so waiting would only add seconds to each file. See
		// TestUploadOpensItsSourceOnTheSameHost.
		return 0
	case p.call.Writes, outer != nil:
		return writeOverdraftAfter
	}
	return readOverdraftAfter
}

// isIdleSince reports whether a request has been waiting for this process, rather than for its server, since t. This is
// the case while a nested request is queued or its body is not being read.
func (p *Pass) isIdleSince(t time.Time) bool {
	if p.call.innerWaiting > 0 {
		return !p.call.innerSince.After(t)
	}
	unread := time.Duration(p.unreadSince.Load())
	return unread >= 0 && !p.began.Add(unread).After(t)
}
