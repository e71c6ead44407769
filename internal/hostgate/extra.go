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

// TryExtra calls open, whose requests only speed up work that has a connection already. They fail at once if a
// pause or a stated or learned limit leaves no connection, because that work might be waiting for them. TryExtra
// reports whether this has happened. After open has returned, its context is like ctx.
func TryExtra(ctx context.Context, open func(context.Context)) (declined bool) {
	x := &extra{}
	defer x.ended.Store(true)
	open(context.WithValue(ctx, extraKey{}, x))
	return x.declined.Load()
}

// declines reports whether a queued request must fail instead of waiting.
func (p *Pass) declines(ctx context.Context) bool {
	x, _ := ctx.Value(extraKey{}).(*extra)
	if x == nil || x.ended.Load() {
		return false
	}
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	paused := p.login.pause.Until().After(time.Now())
	for _, l := range p.limiters {
		firm := l.Stated || (l == &p.login.limiter && p.login.learner.Throttled())
		full := !l.hasRoom(p) || len(l.holders)+l.waiting > l.Connections
		if (paused || (firm && full)) && p.state == queued {
			x.declined.Store(true)
			return true
		}
	}
	return false
}
