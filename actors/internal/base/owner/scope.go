package owner

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/internal/panics"
)

// Scope is the context for all goroutines that an actor starts. It is canceled when the actor stops or restarts.
type Scope struct {
	context.Context
	// Stop cancels the scope. It may be called more than once.
	Stop context.CancelFunc
	// Pool runs the scope's goroutines. It may be nil.
	Pool *Pool
	// Record is the ID of the actor's record, if it has one.
	Record string
}

type scopeKey struct{}

// Value implements [context.Context].
func (s *Scope) Value(key any) any {
	if key == (scopeKey{}) && s.Record != "" {
		return s
	}
	return s.Context.Value(key)
}

// WorkOf identifies the actor on whose behalf ctx is used. It returns that actor's scope, which is canceled when the
// actor stops, and the ID of its record. If ctx does not derive from a scope, it returns ctx and "".
func WorkOf(ctx context.Context) (context.Context, string) {
	if s, found := ctx.Value(scopeKey{}).(*Scope); found {
		return s, s.Record
	}
	return ctx, ""
}

// NewScope returns a scope that is canceled by Stop or when parent is canceled.
func NewScope(parent context.Context) *Scope {
	ctx, stop := context.WithCancel(parent)
	return &Scope{Context: ctx, Stop: stop}
}

// Go runs work in a goroutine and sends the result to the actor, unless the result is nil or the scope is canceled. If
// work panics, the actor receives the *panics.Error and crashes.
func (s *Scope) Go(ctx actor.Context, work func(context.Context) any) {
	s.Pool.start(&scopeWork{scope: s, do: work, root: ctx.ActorSystem().Root, self: ctx.Self()})
}

// scopeWork is the workItem for [Scope.Go].
type scopeWork struct {
	scope *Scope
	do    func(context.Context) any
	root  *actor.RootContext
	self  *actor.PID
	msg   any
}

func (w *scopeWork) work() {
	if err := panics.Call(w.scope, func() error { w.msg = w.do(w.scope); return nil }); err != nil {
		w.msg = err
	}
}

func (w *scopeWork) finish() {
	if w.msg != nil && w.scope.Err() == nil {
		w.root.Send(w.self, w.msg)
	}
}

// SendLater sends msg to the current actor after a delay, unless the timer is stopped first.
func SendLater(ctx actor.Context, after time.Duration, msg any) *time.Timer {
	self := ctx.Self()
	root := ctx.ActorSystem().Root
	return time.AfterFunc(after, panics.Guard(context.Background(), func() { root.Send(self, msg) }))
}
