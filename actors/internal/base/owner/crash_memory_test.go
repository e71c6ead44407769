package owner

import (
	"log/slog"
	"runtime"
	"testing"
	"weak"

	"github.com/asynkron/protoactor-go/actor"
)

type largeActor [1 << 10]byte

func (*largeActor) Receive(actor.Context) {}

// contextWith is the context of one message.
type contextWith struct {
	actor.Context
	message any
}

func (c contextWith) Message() any { return c.message }

func TestStoppedActorIsFreed(t *testing.T) {
	var inner weak.Pointer[largeActor]
	a := LogCrashes(slog.New(slog.DiscardHandler), func() actor.Actor {
		large := new(largeActor)
		inner = weak.Make(large)
		return large
	})()
	a.Receive(contextWith{message: &actor.Stopped{}})
	runtime.GC()
	if inner.Value() != nil {
		t.Error("the actor is still in memory")
	}
	runtime.KeepAlive(a)
}
