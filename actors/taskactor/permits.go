package taskactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/internal/panics"
	"godwit/transfer/task"
)

// A task needs a permit for each attempt, and waits for it before the attempt is recorded. A waiting task is therefore
// pending: it does not delay a handoff or a shutdown, and loses no attempt in a crash.

// permit allows one attempt. It is released when the actor's scope is canceled, unless it was detached.
type permit struct {
	limiter *limiter
	target  target
	stop    func() bool
}

func newPermit(scope context.Context, l *limiter, t target) *permit {
	return &permit{l, t, context.AfterFunc(scope, panics.Guard(scope, func() { l.release(t) }))}
}

// detach makes the caller responsible for releasing the permit.
func (p *permit) detach() (release func()) {
	if p == nil || !p.stop() {
		return func() {}
	}
	return func() { p.limiter.release(p.target) }
}

// release releases the permit, which may be nil.
func (p *permit) release() { p.detach()() }

// tryAcquire returns a permit, or nil if none is free.
func (t *taskActor) tryAcquire() *permit {
	return t.cfg.Delivery.limiter.tryAcquire(t.Scope, t.cfg.Delivery.target(&t.state))
}

// awaitPermit waits for a permit in the background, unless the task is already waiting for it.
func (t *taskActor) awaitPermit(ctx actor.Context) {
	wanted := t.cfg.Delivery.target(&t.state)
	if t.awaits(wanted) {
		return
	}
	t.awaited = &wanted
	t.Go(ctx, func(scope context.Context) any {
		select {
		case p := <-t.cfg.Delivery.limiter.acquire(scope, wanted):
			return p
		case <-scope.Done():
			return nil
		}
	})
}

func (t *taskActor) awaits(wanted target) bool { return t.awaited != nil && *t.awaited == wanted }

// onPermit starts the attempt that was waiting for a permit.
func (t *taskActor) onPermit(p *permit) {
	if !t.awaits(p.target) {
		p.release()
		return
	}
	t.awaited = nil
	if p.target != t.cfg.Delivery.target(&t.state) { // the URL or the limit changed
		p.release()
		p = t.tryAcquire()
	}
	_ = t.applyWith(task.Permitted{}, p)
}
