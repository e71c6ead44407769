package owner

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/transfer/errcode"
)

// counter owns a record that takes a second to read and to write; each request adds to its value.
type counter struct {
	*Actor
	written, rested int
	// lost: another owner has written the record.
	lost bool
	// reloads: a lost record is loaded again.
	reloads bool
}

type (
	loaded struct{}
	add    struct{ n int }
	saved  struct{ n int }
)

func (c *counter) Load(ctx actor.Context) {
	c.Go(ctx, func(context.Context) any {
		<-time.After(time.Second)
		return loaded{}
	})
}

func (c *counter) OnRequest(_ actor.Context, request any, sender *actor.PID) {
	c.Queue(request, Reply{To: sender, Make: func() *message.Result {
		return &message.Result{Body: []byte{byte(c.written)}}
	}})
}

func (c *counter) Execute(ctx actor.Context, effect any) {
	n := effect.(add).n
	c.Await(ctx, func(context.Context) any {
		<-time.After(time.Second)
		if n == 0 {
			panic("nothing to add")
		}
		return saved{n}
	})
}

func (c *counter) OnResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case loaded:
		c.Own(ctx)
	case saved:
		if c.lost {
			c.Close(ctx, &errcode.Error{Code: errcode.NotOwner})
			if c.reloads {
				c.lost = false
				c.Reload(ctx)
			}
			return
		}
		c.written += msg.n
	}
}

func (c *counter) OnIdle(_ actor.Context, lastSeen int) { c.rested = lastSeen }
func (c *counter) OnStop(ctx actor.Context)             { c.Refuse(ctx, &errcode.Error{Code: errcode.Internal}) }

func inActor(t *testing.T, test func(c *counter, ask func(n int) *actor.Future)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
		c := &counter{}
		pid := system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor {
			c.Actor = New("id", c, func() *Scope { return NewScope(t.Context()) })
			return c
		}))
		asked := 0
		test(c, func(n int) *actor.Future {
			asked++
			return system.Root.RequestFuture(pid, &message.Numbered{Number: asked, Message: add{n}}, time.Minute)
		})
		_ = system.Root.StopFuture(pid).Wait()
		system.Shutdown()
		<-time.After(time.Minute) // what the library has started ends by itself
	})
}

func result(t *testing.T, f *actor.Future) *message.Result {
	t.Helper()
	answer, err := f.Result()
	if err != nil {
		t.Fatal(err)
	}
	return answer.(*message.Result)
}

// TestOrder sends requests before the record is loaded. Each response must come after the write of
// its change.
func TestOrder(t *testing.T) {
	inActor(t, func(c *counter, ask func(int) *actor.Future) {
		began := time.Now()
		futures := []*actor.Future{ask(1), ask(2), ask(4)}
		var got []byte
		for _, f := range futures {
			got = append(got, result(t, f).Body...)
		}
		if took := time.Since(began); !slices.Equal(got, []byte{1, 3, 7}) || took != 4*time.Second {
			t.Errorf("answers %v after %v", got, took)
		}
		synctest.Wait()
		if c.rested != 3 {
			t.Errorf("at rest after request %d, want 3", c.rested)
		}
	})
}

// TestClosed has another owner write the record: waiting and later requests are refused.
func TestClosed(t *testing.T) {
	inActor(t, func(c *counter, ask func(int) *actor.Future) {
		c.lost = true
		for _, f := range []*actor.Future{ask(1), ask(2)} {
			if err := result(t, f).Err; err == nil || err.Code != errcode.NotOwner {
				t.Errorf("%v, want %s", err, errcode.NotOwner)
			}
		}
		if err := result(t, ask(3)).Err; err == nil || err.Code != errcode.NotOwner || c.written != 0 {
			t.Errorf("%v after the end, %d written", err, c.written)
		}
	})
}

func TestReloadEndsTheRefusals(t *testing.T) {
	inActor(t, func(c *counter, ask func(int) *actor.Future) {
		c.lost = true
		c.reloads = true
		if result(t, ask(1)).Err == nil {
			t.Error("a lost write was confirmed")
		}
		if got := result(t, ask(5)); !slices.Equal(got.Body, []byte{5}) {
			t.Errorf("%v, %v after a reload, want 5", got.Body, got.Err)
		}
	})
}

// TestPanic has a goroutine of the actor panic: the actor restarts, and all requests are answered.
func TestPanic(t *testing.T) {
	inActor(t, func(c *counter, ask func(int) *actor.Future) {
		if err := result(t, ask(0)).Err; err == nil || err.Code != errcode.Internal {
			t.Errorf("%v, want %s", err, errcode.Internal)
		}
		if got := result(t, ask(5)).Body; !slices.Equal(got, []byte{5}) {
			t.Errorf("%v after a panic, want 5", got)
		}
	})
}
