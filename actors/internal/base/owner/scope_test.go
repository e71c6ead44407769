package owner

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// worker begins work when it starts, and records the messages that it receives.
type worker struct {
	scope *Scope
	told  []string
}

func (w *worker) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *actor.Started:
		w.scope = NewScope(context.Background())
		w.scope.Go(ctx, func(context.Context) any { return "at once" })
		w.scope.Go(ctx, func(context.Context) any { return nil })
		w.scope.Go(ctx, func(c context.Context) any {
			<-c.Done()
			return "too late"
		})
		SendLater(ctx, time.Minute, "later")
		SendLater(ctx, time.Second, "stopped").Stop()
	case string:
		w.told = append(w.told, msg)
	}
}

// TestScope checks that an actor receives the results of its work until its scope ends.
func TestScope(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
			return slog.New(slog.DiscardHandler)
		}))
		defer system.Shutdown()
		w := &worker{}
		pid := system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor { return w }))
		synctest.Wait()
		w.scope.Stop()
		synctest.Sleep(2 * time.Minute)
		if !slices.Equal(w.told, []string{"at once", "later"}) {
			t.Errorf("told %q", w.told)
		}
		_ = system.Root.StopFuture(pid).Wait()
	})
}
