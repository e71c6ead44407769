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

// LogCrashes logs the original stack of a panic, because the runtime passes on only the value. An
// actor that receives a *panics.Error from one of its goroutines panics with that error. LogCrashes
// also logs all messages at level [CrashMessage].
func LogCrashes(log *slog.Logger) actor.PropsOption {
	return actor.WithReceiverMiddleware(func(next actor.ReceiverFunc) actor.ReceiverFunc {
		return func(c actor.ReceiverContext, env *actor.MessageEnvelope) {
			defer func() {
				if e := panics.Recovered(recover()); e != nil {
					e.Log(log, "actor panicked", slog.String("actor", c.Self().Id))
					panic(e)
				}
			}()
			if log.Enabled(context.Background(), CrashMessage) {
				log.Log(context.Background(), CrashMessage, "message", slog.String("actor", c.Self().Id), slog.String("type", fmt.Sprintf("%T", env.Message)))
			}
			if e, ok := env.Message.(*panics.Error); ok {
				panic(e)
			}
			next(c, env)
		}
	})
}
