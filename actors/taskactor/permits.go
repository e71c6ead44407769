package taskactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/internal/panics"
	"godwit/transfer/task"
)

// A task needs a permit for each attempt, and waits for it before the attempt is recorded. A waiting task is therefore
// pending: it does not delay a handoff or a shutdown, and loses no attempt in a crash. Each host and command has a
// channel as its semaphore, so permits are granted in FIFO order.

// permit allows one attempt. It is released when the actor's scope is canceled, unless it was detached.
type permit struct {
	semaphore chan struct{}
	stop      func() bool
}

func newPermit(scope context.Context, semaphore chan struct{}) *permit {
	return &permit{semaphore, context.AfterFunc(scope, panics.Guard(scope, func() { <-semaphore }))}
}

// detach makes the caller responsible for releasing the permit.
func (p *permit) detach() (release func()) {
	if p == nil || !p.stop() {
		return func() {}
	}
	return func() { <-p.semaphore }
}

// release releases the permit, which may be nil.
func (p *permit) release() { p.detach()() }

// tryAcquire returns a permit, or nil if none is free.
func (t *taskActor) tryAcquire() *permit {
	s := t.cfg.Delivery.semaphore(&t.state.Spec)
	select {
	case s <- struct{}{}:
		return newPermit(t.Scope, s)
	default:
		return nil
	}
}

// awaitPermit waits for a permit in the background, unless the task is already waiting for it.
func (t *taskActor) awaitPermit(ctx actor.Context) {
	s := t.cfg.Delivery.semaphore(&t.state.Spec)
	if s == t.awaited {
		return
	}
	t.awaited = s
	t.Go(ctx, func(scope context.Context) any {
		select {
		case s <- struct{}{}:
			return newPermit(scope, s)
		case <-scope.Done():
			return nil
		}
	})
}

// onPermit starts the attempt that was waiting for a permit.
func (t *taskActor) onPermit(p *permit) {
	if p.semaphore != t.awaited {
		p.release()
		return
	}
	t.awaited = nil
	if p.semaphore != t.cfg.Delivery.semaphore(&t.state.Spec) { // the URL or the limit changed
		p.release()
		p = t.tryAcquire()
	}
	_ = t.applyWith(task.Permitted{}, p)
}
