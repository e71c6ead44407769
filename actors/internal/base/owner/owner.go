package owner

import (
	"context"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/internal/panics"
	"godwit/transfer/errcode"
)

// Logic is the behavior of one kind of record. The actor calls its methods one at a time, so they
// must not block and need no locks.
type Logic interface {
	// Load loads the record. It must eventually result in a call of [Actor.Own] or [Actor.Lose].
	Load(ctx actor.Context)
	// OnRequest handles a request, and responds immediately or with a [Reply].
	OnRequest(ctx actor.Context, request any, sender *actor.PID)
	// Execute executes a pending effect.
	Execute(ctx actor.Context, effect any)
	// OnResult handles the result of a goroutine or a timer.
	OnResult(ctx actor.Context, msg any)
	// OnIdle is called when nothing is pending; lastSeen is the number of the last request.
	OnIdle(ctx actor.Context, lastSeen int)
	// OnStop stops timers, and refuses requests that wait for a response outside of Pending.
	OnStop(ctx actor.Context)
}

// Actor owns one record. The type that implements [Logic] embeds it.
type Actor struct {
	id       string
	logic    Logic
	newScope func() *Scope

	// Scope ends with this instance of the actor, or when the record is lost. Results of an
	// earlier scope are ignored.
	Scope *Scope
	// Pending has the effects and responses that are still to be executed. awaiting means that they
	// are blocked, for example until a write ends.
	Pending  []any
	awaiting bool
	// owns means that the record is loaded and belongs to this node. Until then, requests are held.
	owns bool
	held []message.Held
	// refusal, if set, is the response to all requests.
	refusal *errcode.Error
	seen    int
}

type (
	// workResult is the result of a goroutine or a timer.
	workResult struct {
		scope *Scope
		msg   any
		// awaited means that the pending effects have waited for this result.
		awaited bool
	}
	// crashed is a panic in a goroutine.
	crashed struct {
		scope *Scope
		cause *panics.Error
	}
	// Reply is a queued response, which is sent after all earlier pending effects. If Through is
	// set, that actor forwards the response, which ensures that it has first handled all earlier
	// messages from this actor.
	Reply struct {
		To, Through *actor.PID
		Make        func() *message.Result
	}
)

// New returns the actor of a record; newScope creates the scope of an instance.
func New(id string, logic Logic, newScope func() *Scope) *Actor {
	return &Actor{id: id, logic: logic, newScope: newScope}
}

// Receive implements actor.Actor.
func (a *Actor) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *actor.Started:
		a.Reload(ctx)
	case *actor.Stopping, *actor.Restarting:
		a.Scope.Stop()
		a.logic.OnStop(ctx)
	case *message.Numbered:
		a.seen = msg.Number
		if msg.Message != nil {
			a.ask(ctx, msg.Message, ctx.Sender())
		}
		a.Step(ctx)
	case *workResult:
		a.onResult(ctx, msg)
	case *flush:
		a.onFlush(ctx, msg)
	case *crashed:
		if msg.scope == a.Scope {
			panic(msg.cause)
		}
	}
}

// Reload loads the record again.
func (a *Actor) Reload(ctx actor.Context) {
	if a.Scope != nil {
		a.Scope.Stop()
	}
	a.Scope = supervised(ctx, a.newScope())
	a.Scope.Record = a.id
	a.owns = false
	a.refusal = nil
	a.awaiting = false
	a.Pending = nil
	a.logic.Load(ctx)
}

// supervised makes the actor the supervisor of all goroutines in a new scope, including those that
// they start. A panic ends the scope before any caller sees the panic's error, so the actor never
// mistakes that error for the result of its work.
func supervised(ctx actor.Context, s *Scope) *Scope {
	self := ctx.Self()
	root := ctx.ActorSystem().Root
	log := ctx.ActorSystem().Logger()
	s.Context = panics.WithSupervisor(s.Context, func(e *panics.Error) {
		e.Log(log, "actor panicked", slog.String("actor", self.Id)) // here, because the actor may have ended
		s.Stop()
		root.Send(self, &crashed{scope: s, cause: e})
	})
	return s
}

// Hold keeps a request until the record is loaded.
func (a *Actor) Hold(request message.Held) { a.held = append(a.held, request) }

// Own marks the record as loaded and belonging to this node, and handles the held requests.
func (a *Actor) Own(ctx actor.Context) {
	a.owns = true
	held := a.held
	a.held = nil
	for _, h := range held {
		a.ask(ctx, h.Message, h.Sender)
	}
	a.Step(ctx)
}

// Owns reports whether the record is loaded and belongs to this node.
func (a *Actor) Owns() bool { return a.owns }

// Lose stops all work, because the record cannot be read or has another owner. Later requests are
// held.
func (a *Actor) Lose(ctx actor.Context, err *errcode.Error) {
	a.owns = false
	a.Scope.Stop()
	a.Refuse(ctx, err)
}

// Close is like Lose, but later requests are refused until [Actor.Reload].
func (a *Actor) Close(ctx actor.Context, err *errcode.Error) {
	a.refusal = err
	a.Lose(ctx, err)
}

// Refuse refuses all requests that were not executed.
func (a *Actor) Refuse(ctx actor.Context, err *errcode.Error) {
	for _, h := range a.held {
		Refuse(ctx, h.Sender, err)
	}
	for _, p := range a.Pending {
		if r, ok := p.(Reply); ok {
			Refuse(ctx, r.To, err)
		}
	}
	a.held = nil
	a.Pending = nil
}

// Refuse responds to a request with an error, if the request has a sender.
func Refuse(ctx actor.Context, to *actor.PID, err *errcode.Error) {
	if to != nil {
		ctx.Send(to, &message.Result{Err: err})
	}
}

func (a *Actor) ask(ctx actor.Context, request any, sender *actor.PID) {
	switch {
	case a.refusal != nil:
		Refuse(ctx, sender, a.refusal)
	case !a.owns:
		a.Hold(message.Held{Message: request, Sender: sender})
	default:
		a.logic.OnRequest(ctx, request, sender)
	}
}

// Queue appends effects and responses to Pending.
func (a *Actor) Queue(effects ...any) { a.Pending = append(a.Pending, effects...) }

// Step executes pending effects until it must wait for one of them.
func (a *Actor) Step(ctx actor.Context) {
	for a.owns && !a.awaiting && len(a.Pending) > 0 {
		next := a.Pending[0]
		a.Pending = a.Pending[1:]
		if f, ok := next.(*flush); ok {
			close(f.done)
			continue
		}
		switch r, ok := next.(Reply); {
		case !ok:
			a.logic.Execute(ctx, next)
		case r.To == nil:
		case r.Through != nil:
			ctx.Send(r.Through, &message.Answer{To: r.To, Result: r.Make()})
		default:
			ctx.Send(r.To, r.Make())
		}
	}
	if a.owns && !a.awaiting && len(a.Pending) == 0 {
		a.logic.OnIdle(ctx, a.seen)
	}
}

func (a *Actor) onResult(ctx actor.Context, msg *workResult) {
	if msg.scope != a.Scope || msg.scope.Err() != nil {
		return
	}
	if msg.awaited {
		a.awaiting = false
	}
	a.logic.OnResult(ctx, msg.msg)
	a.Step(ctx)
}

// Go runs work in a goroutine, and passes a non-nil result to the logic. If work panics, the actor
// panics.
func (a *Actor) Go(ctx actor.Context, work func(context.Context) any) { a.run(ctx, work, false) }

// Await is like Go, but pending effects wait for the result. If the result is nil, they wait
// forever, since the actor is about to stop.
func (a *Actor) Await(ctx actor.Context, work func(context.Context) any) {
	a.awaiting = true
	a.run(ctx, work, true)
}

func (a *Actor) run(ctx actor.Context, work func(context.Context) any, awaited bool) {
	self := ctx.Self()
	root := ctx.ActorSystem().Root
	current := a.Scope
	result := &workResult{scope: current, awaited: awaited}
	current.Pool.scheduleThen(func() {
		panics.Guard(current, func() { result.msg = work(current) })()
	}, func() {
		if result.msg != nil {
			root.Send(self, result)
		}
	})
}

// Reporter returns a function that passes results from a goroutine to the logic.
func (a *Actor) Reporter(ctx actor.Context) func(msg any) {
	self := ctx.Self()
	root := ctx.ActorSystem().Root
	current := a.Scope
	return func(msg any) { root.Send(self, &workResult{scope: current, msg: msg}) }
}

// Later passes a message to the logic after a delay.
func (a *Actor) Later(ctx actor.Context, after time.Duration, msg any) *time.Timer {
	return SendLater(ctx, after, &workResult{scope: a.Scope, msg: msg})
}
