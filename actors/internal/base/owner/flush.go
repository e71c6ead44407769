package owner

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"
)

// Flush makes an actor persist its record, and waits for the write. It fails only when ctx is done; ctx must derive
// from the actor's scope. It must not be called inside [Actor.Await].
type Flush func(ctx context.Context) error

// flush is the message that a Flush sends to the actor. The actor queues it behind the write, to signal when the write
// is done.
type flush struct {
	scope      *Scope
	queueWrite func()
	done       chan struct{}
}

// Flusher returns a Flush for the actor's goroutines to call. queueWrite is called from the actor's message loop.
func (a *Actor) Flusher(ctx actor.Context, queueWrite func()) Flush {
	self := ctx.Self()
	root := ctx.ActorSystem().Root
	current := a.Scope
	return func(c context.Context) error {
		msg := &flush{scope: current, queueWrite: queueWrite, done: make(chan struct{})}
		root.Send(self, msg)
		select {
		case <-msg.done:
			return nil
		case <-c.Done():
			return context.Cause(c)
		}
	}
}

func (a *Actor) onFlush(ctx actor.Context, msg *flush) {
	if msg.scope != a.Scope || msg.scope.Err() != nil {
		return
	}
	msg.queueWrite()
	a.Queue(msg)
	a.Step(ctx)
}
