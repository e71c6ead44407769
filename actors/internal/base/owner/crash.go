package owner

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/internal/panics"
)

// CrashLimit is the number of consecutive panics after which an actor is not restarted. Crashes count as consecutive if
// they are at most CrashWindow apart.
const (
	CrashLimit  = 5
	CrashWindow = time.Hour
)

// CrashMessage is the log level used for tracing the messages that actors receive.
const CrashMessage = slog.LevelDebug - 4

// LogCrashes wraps actors to log a panic's original stack, because the actor library passes on only the value. An actor
// that receives a *panics.Error from one of its goroutines panics with that error. The wrapper also logs all messages
// at level [CrashMessage].
func LogCrashes(log *slog.Logger, produce actor.Producer) actor.Producer {
	return func() actor.Actor {
		a := &logged{inner: produce(), log: log}
		if strategy, ok := a.inner.(actor.SupervisorStrategy); ok {
			return loggedSupervisor{a, strategy}
		}
		return a
	}
}

// logged wraps an actor. It is used instead of the library's middleware, which allocates an envelope for each message.
type logged struct {
	inner actor.Actor
	log   *slog.Logger
}

// loggedSupervisor wraps an actor that supervises its children.
type loggedSupervisor struct {
	*logged
	actor.SupervisorStrategy
}

// Receive implements actor.Actor.
func (a *logged) Receive(ctx actor.Context) {
	defer func() {
		if e := panics.Recovered(recover()); e != nil {
			e.Log(a.log, "actor panicked", slog.String("actor", ctx.Self().Id))
			panic(e)
		}
	}()
	if a.log.Enabled(context.Background(), CrashMessage) {
		a.log.Log(context.Background(), CrashMessage, "message", slog.String("actor", ctx.Self().Id), slog.String("type", fmt.Sprintf("%T", ctx.Message())))
	}
	if e, ok := ctx.Message().(*panics.Error); ok {
		panic(e)
	}
	a.inner.Receive(ctx)
	if _, stopped := ctx.Message().(*actor.Stopped); stopped {
		// Free the inner actor, because the library keeps references to stopped children.
		a.inner = actor.ReceiveFunc(func(actor.Context) {})
	}
}
