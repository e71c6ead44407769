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
	// Ahead requests are optional work, such as prefetching a folder for a listing. They must not cause the server to
	// see more than [Request.Accepted] connections for a login. At that number, further Ahead requests wait, and other
	// requests wait briefly for the connection of a running Ahead request before opening their own.
	Ahead
	// Extra requests only speed up a transfer that already has a connection, for example by fetching another range.
	// They fail immediately instead of waiting if requests for their login are paused, if a configured or learned
	// connection limit has been reached, or if the network link is congested.
	Extra
	// Urgent requests go to the front of the queue. All limits still apply.
	Urgent
	// AfterCheck is for requests that remove or replace a file that was just checked. The longer they wait, the more
	// likely the file is to change. They therefore go to the front of the queue, may exceed any limit by one
	// connection, and fail instead of waiting out a long pause.
	AfterCheck
)

var errNoCapacity = errors.New("all connections to the host are in use")

// classValue holds the class of a context. Derived contexts share it, so [EndClass] affects them too.
type classValue struct {
	class           Class
	isRepeat        bool
	ended, declined atomic.Bool
}

// WithClass returns a context whose requests have the given class. If ctx already has a class with a greater value,
// that class is kept.
func WithClass(ctx context.Context, class Class) context.Context {
	return withScope(ctx, func(s *scope) { s.class = &classValue{class: max(class, s.class.current())} })
}

// EndClass resets a context from [WithClass] to [Ordinary] for later requests. It reports whether one of the context's
// [Extra] requests failed instead of waiting.
func EndClass(ctx context.Context) (declined bool) {
	v := scopeOf(ctx).class
	v.ended.Store(true)
	return v.declined.Load()
}

func (v *classValue) current() Class {
	if v != nil && !v.ended.Load() {
		return v.class
	}
	return Ordinary
}

// IsOptional reports whether the request's class is [Ahead] or [Extra], so that its caller can do without it.
func (p *Pass) IsOptional() bool { return p != nil && (p.class == Ahead || p.class == Extra) }

// declines reports whether p is an optional ([Extra]) request that should fail rather than wait in the queue. It
// acquires the lock.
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
		isLow := p.login.learner.Throttled() || p.call.Connections > 0
		strict := l.Stated || (l == &p.login.limiter && isLow)
		full := !l.hasCapacity(p) || len(l.holders)+l.waiting > l.limitFor(p)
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
