package hostgate

import (
	"context"
	"errors"
	"sync/atomic"
	"time"
)

var errNoRoom = errors.New("all connections to the host are in use")

// extra is the state of a call of [TryExtra].
type extra struct{ ended, declined atomic.Bool }

type extraKey struct{}

// TryExtra calls open, whose requests only speed up work that already has a connection, such as a further
// range of a download. These requests fail immediately instead of waiting if their login is paused, or if a
// stated or learned limit has no free connection. TryExtra reports whether that has happened. After open has
// returned, requests with its context wait as usual.
func TryExtra(ctx context.Context, open func(context.Context)) (declined bool) {
	x := &extra{}
	defer x.ended.Store(true)
	open(context.WithValue(ctx, extraKey{}, x))
	return x.declined.Load()
}

// declines reports whether a queued request belongs to [TryExtra] and must fail instead of waiting.
func (p *Pass) declines(ctx context.Context) bool {
	x, _ := ctx.Value(extraKey{}).(*extra)
	if x == nil || x.ended.Load() {
		return false
	}
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	paused := p.login.pause.Until().After(time.Now())
	for _, l := range p.limiters {
		strict := l.Stated || (l == &p.login.limiter && p.login.learner.Throttled())
		full := !l.hasRoom(p) || len(l.holders)+l.waiting > l.Connections
		if (paused || (strict && full)) && p.state == queued {
			// A download holds the last connection that the limit allows, and asks for one more to fetch
			// another range. If that request stayed in the queue, it would wait for a connection that the
			// download itself holds, while the download may be waiting for that range. The request fails
			// instead, and the download continues with the connections that it has.
			// TestExtraRequestDoesNotWaitForAConnection shows this.
			x.declined.Store(true)
			return true
		}
	}
	return false
}
