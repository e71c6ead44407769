package owner

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/internal/panics"
)

// CrashLimit is how many consecutive panics an actor may have before it is abandoned. CrashWindow is the
// longest time between two crashes that count as consecutive.
const (
	CrashLimit  = 5
	CrashWindow = time.Hour
)

// CrashMessage is the level at which messages to actors are logged.
const CrashMessage = slog.LevelDebug - 4

// LogCrashes makes actors log the original stack of a panic, because the runtime passes on only the value. An
// actor that receives a *panics.Error from one of its goroutines panics with that error. The actors
// also log all messages at level [CrashMessage].
func LogCrashes(log *slog.Logger, produce actor.Producer) actor.Producer {
	return func() actor.Actor {
		a := &logged{inner: produce(), log: log}
		if strategy, ok := a.inner.(actor.SupervisorStrategy); ok {
			return loggedSupervisor{a, strategy}
		}
		return a
	}
}

// logged wraps an actor. The library's middleware would allocate an envelope for each message.
type logged struct {
	inner actor.Actor
	log   *slog.Logger
}

// loggedSupervisor wraps an actor that handles the failures of its children.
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
		// The library keeps references to the stopped children of each actor.
		a.inner = actor.ReceiveFunc(func(actor.Context) {})
	}
}
