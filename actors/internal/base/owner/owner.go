package owner

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/internal/invariants"
	"godwit/internal/panics"
	"godwit/transfer/errcode"
)

// Logic defines the behavior of an actor. Its methods are never called concurrently and must not block. They pass
// any request, effect or result that they have no case for to [ReportUnknown].
type Logic interface {
	// Load starts loading the actor's persisted state. It must eventually call [Actor.Own] on success or [Actor.Lose] on failure.
	Load(ctx actor.Context)
	// OnRequest handles a request. It either responds immediately or queues a [Reply].
	OnRequest(ctx actor.Context, request any, sender *actor.PID)
	// Execute starts the next queued effect.
	Execute(ctx actor.Context, effect any)
	// OnResult handles a message from a goroutine or a timer.
	OnResult(ctx actor.Context, msg any)
	// OnIdle is called when there is nothing left to do. lastSeen is the sequence number of the last request received.
	OnIdle(ctx actor.Context, lastSeen int)
	// OnStop is called when the actor stops. It must stop all timers and fail any outstanding requests that are not in Pending.
	OnStop(ctx actor.Context)
}

// Actor provides the common functionality of persistent actors. Embed it in a type that implements [Logic].
type Actor struct {
	ID       string
	logic    Logic
	newScope func() *Scope

	// Scope is canceled when the actor stops, restarts or loses ownership. Results that arrive after that are ignored.
	Scope *Scope
	// Pending is the queue of effects and responses.
	Pending  []any
	awaiting bool              // the queue is blocked, for example by a write
	owns     bool              // the record is loaded and belongs to this node
	stashed  []message.Stashed // requests received while owns was false
	refusal  *errcode.Error    // if set, all requests fail with this error
	seen     int               // the sequence number of the last request
}

type (
	// workResult carries a message from a goroutine or a timer.
	workResult struct {
		scope   *Scope
		msg     any
		awaited bool // the queue is blocked on this result
	}
	// crashed reports a panic in a goroutine.
	crashed struct {
		scope *Scope
		cause *panics.Error
	}
	// Reply is a response that is waiting in the actor's queue. If Through is set, the response is relayed by that
	// actor instead of being sent directly. This guarantees that the relay has processed everything sent to it earlier
	// by the time the caller gets the response.
	Reply struct {
		To, Through *actor.PID
		Make        func() *message.Result
	}
)

// New returns an Actor for the record with the given ID. newScope is called each time the record is loaded.
func New(id string, logic Logic, newScope func() *Scope) *Actor {
	return &Actor{ID: id, logic: logic, newScope: newScope}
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
	case *actor.Stopped, *actor.DeadLetterResponse: // nothing to do
	default:
		ReportUnknown(ctx, msg)
	}
}

// ReportUnknown logs a message or an effect that an actor has no case for, which is a bug. It also fails tests.
func ReportUnknown(ctx actor.Context, msg any) {
	err := fmt.Errorf("%s has no case for %T", ctx.Self().Id, msg)
	ctx.ActorSystem().Logger().Error("actor received an unknown message", slog.Any("error", err))
	if failTest := invariants.Report.Load(); failTest != nil {
		(*failTest)(err)
	}
}

// Reload cancels all running goroutines, clears the queue and loads the record again.
func (a *Actor) Reload(ctx actor.Context) {
	if a.Scope != nil {
		a.Scope.Stop()
	}
	a.Scope = supervised(ctx, a.newScope())
	a.Scope.Record = a.ID
	a.owns = false
	a.refusal = nil
	a.awaiting = false
	a.Pending = nil
	a.logic.Load(ctx)
}

// supervised sets up s so that a panic in any of its goroutines is logged and crashes the actor. It returns s.
func supervised(ctx actor.Context, s *Scope) *Scope {
	self := ctx.Self()
	root := ctx.ActorSystem().Root
	log := ctx.ActorSystem().Logger()
	s.Context = panics.WithSupervisor(s.Context, func(e *panics.Error) {
		e.Log(log, "actor panicked", slog.String("actor", self.Id)) // log here, since the actor may have stopped
		// Cancel the scope first, or the actor would handle the panic as an ordinary error.
		s.Stop()
		root.Send(self, &crashed{scope: s, cause: e})
	})
	return s
}

// Stash buffers a request until the record is loaded.
func (a *Actor) Stash(request message.Stashed) { a.stashed = append(a.stashed, request) }

// Own marks the record as loaded and owned by this node, and handles the stashed requests.
func (a *Actor) Own(ctx actor.Context) {
	a.owns = true
	held := a.stashed
	a.stashed = nil
	for _, h := range held {
		a.ask(ctx, h.Message, h.Sender)
	}
	a.Step(ctx)
}

// Owns reports whether the record is loaded and belongs to this node.
func (a *Actor) Owns() bool { return a.owns }

// Awaits reports whether the queue is blocked, for example by a write.
func (a *Actor) Awaits() bool { return a.awaiting }

// Lose gives up ownership of the record, canceling all goroutines and failing pending requests with err.
func (a *Actor) Lose(ctx actor.Context, err *errcode.Error) {
	a.owns = false
	a.Scope.Stop()
	a.Refuse(ctx, err)
}

// Close gives up ownership of the record and rejects all requests with err until [Actor.Reload] is called.
func (a *Actor) Close(ctx actor.Context, err *errcode.Error) {
	a.refusal = err
	a.Lose(ctx, err)
}

// Refuse fails all stashed requests and queued replies with err.
func (a *Actor) Refuse(ctx actor.Context, err *errcode.Error) {
	for _, h := range a.stashed {
		Refuse(ctx, h.Sender, err)
	}
	for _, p := range a.Pending {
		if r, ok := p.(Reply); ok {
			Refuse(ctx, r.To, err)
		}
	}
	a.stashed = nil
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
		a.Stash(message.Stashed{Message: request, Sender: sender})
	default:
		a.logic.OnRequest(ctx, request, sender)
	}
}

// Queue appends effects and responses to Pending.
func (a *Actor) Queue(effects ...any) { a.Pending = append(a.Pending, effects...) }

// Step executes queued effects until the queue is empty or blocked.
func (a *Actor) Step(ctx actor.Context) {
	for a.mayStep() && len(a.Pending) > 0 {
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
	if a.mayStep() && len(a.Pending) == 0 {
		a.logic.OnIdle(ctx, a.seen)
	}
}

// mayStep reports whether the actor owns its record and is not waiting for an effect to finish.
func (a *Actor) mayStep() bool { return a.owns && !a.awaiting }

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

// Go runs work in a goroutine and passes a non-nil result to OnResult. A panic in work crashes the actor.
func (a *Actor) Go(ctx actor.Context, work func(context.Context) any) { a.run(ctx, work, false) }

// Await is like Go, but blocks the queue until the result arrives. A nil result leaves the queue blocked, so work must return nil
// only when the actor is stopping.
func (a *Actor) Await(ctx actor.Context, work func(context.Context) any) {
	a.awaiting = true
	a.run(ctx, work, true)
}

func (a *Actor) run(ctx actor.Context, work func(context.Context) any, awaited bool) {
	result := workResult{scope: a.Scope, awaited: awaited}
	a.Scope.Pool.start(&actorWork{workResult: result, do: work, root: ctx.ActorSystem().Root, self: ctx.Self()})
}

// actorWork is the workItem for [Actor.Go] and [Actor.Await].
type actorWork struct {
	workResult
	do   func(context.Context) any
	root *actor.RootContext
	self *actor.PID
}

func (w *actorWork) work() {
	panics.Guard(w.scope, func() { w.msg = w.do(w.scope) })()
}

func (w *actorWork) finish() {
	if w.msg != nil {
		w.root.Send(w.self, &w.workResult)
	}
}

// Reporter returns a function that a goroutine can call to send messages to OnResult.
func (a *Actor) Reporter(ctx actor.Context) func(msg any) {
	self := ctx.Self()
	root := ctx.ActorSystem().Root
	current := a.Scope
	return func(msg any) { root.Send(self, &workResult{scope: current, msg: msg}) }
}

// Later sends msg to OnResult after a delay.
func (a *Actor) Later(ctx actor.Context, after time.Duration, msg any) *time.Timer {
	return SendLater(ctx, after, &workResult{scope: a.Scope, msg: msg})
}
