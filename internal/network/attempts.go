package network

import (
	"errors"
	"io"
	"syscall"
)

const (
	// maxStreamAttempts is how often a request may fail over HTTP/2 before it needs a connection of its own.
	maxStreamAttempts = 2
	// maxRefusedAttempts is how often a request is sent again after its connection was refused. It is more than the
	// host limiter needs to learn a limit.
	maxRefusedAttempts = 8
)

// Attempts decides whether a request that failed is sent again at once, because only its connection was at fault. Each
// attempt passes the host limiter again. The zero value is ready to use.
type Attempts struct {
	// SmallRead allows HTTP/2. Set it for an HTTPS request that is safe to repeat, unless its response is known to be
	// larger than [SmallResponse].
	SmallRead bool

	last             *Exchange
	streams, refused int
	// wrote is set if the server may have executed an earlier attempt.
	wrote bool
}

// Begin starts an attempt. Call it before [Exchange.Enter].
func (a *Attempts) Begin(x *Exchange) {
	a.last = x
	x.mayStream = a.SmallRead && a.streams < maxStreamAttempts && !isUnverified(x.Context) // a wrong password must not be resent
	x.resent.Store(a.wrote)
}

// Again reports whether to make another attempt after an error.
func (a *Attempts) Again() bool {
	x := a.last
	a.last = nil
	switch {
	case x == nil:
		return false
	case x.StreamLost():
		a.streams++
	case x.refused && a.refused < maxRefusedAttempts:
		a.refused++
	default:
		return false
	}
	a.wrote = a.wrote || x.Wrote()
	return true
}

// refusedError is the error of a connection that a server refused while it had accepted others, or that was
// evicted. The request was not sent on it.
type refusedError struct{ error }

func (e refusedError) Unwrap() error { return e.error }

// isRefusal reports whether the server or its firewall ended a new connection. A timeout is not a refusal, because the
// other connections may be dead too.
func isRefusal(err error) bool {
	isReset := errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
	return isReset || errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, io.EOF)
}
