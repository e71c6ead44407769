package hostgate

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"godwit/internal/panics"
	"godwit/internal/retry"
)

// Class determines how a request is scheduled at its gate.
type Class int

// Request classes.
const (
	// Ordinary requests wait in queue order.
	Ordinary Class = iota
	// Ahead requests are optional, such as prefetching a folder for a listing. While one is running and its login has
	// [Request.Accepted] connections, further ones wait. Requests of other classes then wait briefly to reuse a
	// connection instead of opening another.
	Ahead
	// Extra requests only speed up a transfer that already has a connection, for example by fetching another range.
	// They fail immediately instead of waiting if their login is paused, if a stated or learned limit has no free
	// connection, or if the link is congested.
	Extra
	// Urgent requests go to the front of the queue. All limits still apply.
	Urgent
	// AfterCheck requests are urgent requests that remove or replace a previously checked file. Since the file may
	// change while they wait, they may exceed any limit by one connection, and fail instead of waiting out a long
	// pause.
	AfterCheck
)

var errNoCapacity = errors.New("all connections to the host are in use")

// classValue is the context value that holds the class.
type classValue struct {
	class           Class
	ended, declined atomic.Bool
}

type classKey struct{}

// WithClass returns a context whose requests have the given class. If ctx already has a class with a greater value,
// that class is kept.
func WithClass(ctx context.Context, class Class) context.Context {
	return context.WithValue(ctx, classKey{}, &classValue{class: max(class, classOf(ctx))})
}

// EndClass resets a context from [WithClass] to [Ordinary] for later requests. It reports whether one of the context's
// [Extra] requests failed instead of waiting.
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
			// Avoid a deadlock: a download that holds the last allowed connection may request another to fetch a second
			// range. If queued, that request would wait for the download's own connection, while the download may be
			// waiting for the range. Fail it instead, so that the download continues with the connections it has. See
			// TestExtraRequestDoesNotWaitForAConnection.
			return true
		}
	}
	return false
}

// ForCleanup returns an [Urgent] context for cleaning up after an operation, even if ctx is done. As with
// [WithTimeout], time spent queued at a gate does not count toward the timeout. Once ctx is done, the returned context
// expires within timeout, including any time spent queued.
func ForCleanup(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	cleanup, cancel := WithTimeout(WithClass(context.WithoutCancel(ctx), Urgent), timeout)
	stop := context.AfterFunc(ctx, panics.Guard(ctx, func() {
		_ = retry.Sleep(cleanup, timeout) // an error means that the cleanup finished
		cancel()
	}))
	return cleanup, func() {
		stop()
		cancel()
	}
}
