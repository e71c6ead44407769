package hostgate

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"godwit/internal/panics"
	"godwit/internal/retry"
)

// Class says how a request waits at its gate.
type Class int

// The classes.
const (
	// Ordinary requests wait for their turn.
	Ordinary Class = iota
	// Ahead requests are optional, such as reading a folder ahead of a listing. While one runs and its login has
	// [Request.Accepted] connections, further ones wait. Requests of other classes then wait briefly, to take
	// over a connection instead of opening another.
	Ahead
	// Extra requests only speed up work that already has a connection, such as a further range of a download.
	// They fail immediately instead of waiting if their login is paused, if a stated or learned limit has no
	// free connection, or if the link is congested.
	Extra
	// Urgent requests go to the front of the queue. All limits still apply.
	Urgent
	// AfterCheck requests are urgent, and remove or replace a file which an earlier request has checked. The
	// file may change while such a request waits. The request may therefore borrow one connection beyond any
	// limit, and fails instead of waiting for a long pause.
	AfterCheck
)

var errNoCapacity = errors.New("all connections to the host are in use")

// classValue is the class of a context.
type classValue struct {
	class           Class
	ended, declined atomic.Bool
}

type classKey struct{}

// WithClass returns a context whose requests have a class. If ctx has a class that is declared later, its
// requests keep that one.
func WithClass(ctx context.Context, class Class) context.Context {
	return context.WithValue(ctx, classKey{}, &classValue{class: max(class, classOf(ctx))})
}

// EndClass makes the later requests of a context from [WithClass] ordinary. It reports whether an [Extra]
// request of the context has failed instead of waiting.
func EndClass(ctx context.Context) (declined bool) {
	v := classValueOf(ctx)
	v.ended.Store(true)
	return v.declined.Load()
}

func classValueOf(ctx context.Context) *classValue {
	v, _ := ctx.Value(classKey{}).(*classValue)
	return v
}

func classOf(ctx context.Context) Class {
	if v := classValueOf(ctx); v != nil && !v.ended.Load() {
		return v.class
	}
	return Ordinary
}

// declines reports whether a queued request must fail instead of waiting. It takes the lock.
func (p *Pass) declines() bool {
	if p.class != Extra {
		return false
	}
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	paused := p.login.pause.Until().After(time.Now())
	if p.state == queued && p.gate.all.window.isCongested(p.gate) {
		return true // another connection cannot speed up a download on a full link
	}
	for _, l := range p.limiters {
		strict := l.Stated || (l == &p.login.limiter && p.login.learner.Throttled())
		full := !l.hasCapacity(p) || len(l.holders)+l.waiting > l.Connections
		if (paused || (strict && full)) && p.state == queued {
			// A download holds the last connection that the limit allows, and asks for one more to fetch
			// another range. If that request stayed in the queue, it would wait for a connection that the
			// download itself holds, while the download may be waiting for that range. The request fails
			// instead, and the download continues with the connections that it has.
			// TestExtraRequestDoesNotWaitForAConnection shows this.
			return true
		}
	}
	return false
}

// ForCleanup returns an [Urgent] context for removing what the work of ctx has left behind, even if ctx has
// ended. The context has a timeout as from [WithTimeout], which does not count the time at a gate. Once ctx
// has ended, the context ends after at most the same timeout, including the time at a gate.
func ForCleanup(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	cleanup, cancel := WithTimeout(WithClass(context.WithoutCancel(ctx), Urgent), timeout)
	stop := context.AfterFunc(ctx, panics.Guard(ctx, func() {
		_ = retry.Sleep(cleanup, timeout) // an error means that the cleanup has ended
		cancel()
	}))
	return cleanup, func() {
		stop()
		cancel()
	}
}
