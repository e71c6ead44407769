package hostgate

import (
	"context"
	"sync"
	"time"

	"godwit/internal/panics"
)

// Timer is like [time.Timer], but is suspended while a request made with its context is queued at a gate.
type Timer struct {
	// outer is the timer of the parent context, or nil.
	outer *Timer

	mu    sync.Mutex
	timer *time.Timer
	// waiting counts the requests queued at a gate. While it is 0, the timer fires at due. Otherwise the timer is
	// suspended and rest is the remaining time. armed is set if the timer should resume after the wait.
	waiting int
	due     time.Time
	rest    time.Duration
	armed   bool
}

// AfterFunc is like [time.AfterFunc], but the timer is suspended while a request of the returned context is queued at a
// gate.
func AfterFunc(ctx context.Context, d time.Duration, f func()) (context.Context, *Timer) {
	t := &Timer{outer: scopeOf(ctx).timer, due: time.Now().Add(d), timer: time.AfterFunc(d, panics.Guard(ctx, f))}
	return withScope(ctx, func(s *scope) { s.timer = t }), t
}

// WithTimeout is like [context.WithTimeout], but excludes time spent queued at a gate. On timeout, [context.Cause]
// returns [context.DeadlineExceeded].
func WithTimeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	ctx, timer := AfterFunc(ctx, d, func() { cancel(context.DeadlineExceeded) })
	return ctx, func() {
		timer.Stop()
		cancel(nil)
	}
}

// Reset makes the timer fire after d.
func (t *Timer) Reset(d time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rest = d
	t.armed = true
	t.start()
}

// Stop prevents the timer from firing.
func (t *Timer) Stop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.armed = false
	t.timer.Stop()
}

func (t *Timer) suspend() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.waiting == 0 {
		t.armed = t.timer.Stop()
		t.rest = time.Until(t.due)
	}
	t.waiting++
}

func (t *Timer) resume() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.waiting--
	t.start()
}

func (t *Timer) start() {
	if t.armed && t.waiting == 0 {
		t.due = time.Now().Add(t.rest)
		t.timer.Reset(t.rest)
	}
}
