// Package local runs a node's top-level actors and lets any goroutine send requests to them.
package local

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"
	cmap "github.com/orcaman/concurrent-map"

	"godwit/actors/record"
	"godwit/transfer/errcode"
)

// The actor library's process registry has 1024 maps. With the default of 32 partitions per map, creating them would
// dominate a node's startup time. The library has no option for this, and reads the variable on every map access, so it
// must be set before the first map is created.
func init() { cmap.SHARD_COUNT = 1 }

// Actors holds a node's top-level actors. Their addresses are valid even before they are spawned.
type Actors struct {
	System *actor.ActorSystem
	// Slots grants slots, Registry runs the node's shards, and Lease renews the node's lease.
	Slots, Registry, Lease *Actor
	// ended is closed once all actors have stopped.
	ended chan struct{}
}

// New creates the actor system without spawning the actors.
func New(logger *slog.Logger) *Actors {
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(atLeast{slog.LevelWarn, logger.Handler()}).With(slog.String("component", "actor"))
	}))
	all := &Actors{System: system, ended: make(chan struct{})}
	all.Slots = &Actor{PID: system.NewLocalPID("slots"), all: all}
	all.Registry = &Actor{PID: system.NewLocalPID("shards"), all: all}
	all.Lease = &Actor{PID: system.NewLocalPID("lease"), all: all}
	return all
}

// Stop stops all actors and waits for them. It must be called only once.
func (all *Actors) Stop() {
	for _, a := range []*Actor{all.Lease, all.Registry, all.Slots} {
		_ = all.System.Root.StopFuture(a.PID).Wait()
	}
	close(all.ended)
	all.System.Shutdown()
}

// Actor is a top-level actor. It is safe for concurrent use.
type Actor struct {
	PID *actor.PID
	all *Actors
}

// Spawn starts the actor.
func (a *Actor) Spawn(producer actor.Producer, options ...actor.PropsOption) error {
	if _, err := a.all.System.Root.SpawnNamed(actor.PropsFromProducer(producer, options...), a.PID.Id); err != nil {
		return fmt.Errorf("start %s: %w", a.PID.Id, err)
	}
	return nil
}

// Send sends a one-way message.
func (a *Actor) Send(msg any) { a.all.System.Root.Send(a.PID, msg) }

// Ask sends a request and waits until the response arrives, ctx is done or all actors have stopped.
func (a *Actor) Ask(ctx context.Context, request any) (any, error) {
	processes := a.all.System.ProcessRegistry
	first := make(answer, 1)
	asker, _ := processes.Add(first, processes.NextId())
	defer processes.Remove(asker)
	a.all.System.Root.RequestWithCustomSender(a.PID, request, asker)
	select {
	case got := <-first:
		if _, dead := got.(*actor.DeadLetterResponse); dead {
			return nil, record.NotHere("")
		}
		return got, nil
	case <-a.all.ended: // a crashed actor never responds
		return nil, record.OutcomeUnknown("")
	case <-ctx.Done():
		return nil, &errcode.Error{
			Code:    errcode.StoreUnavailable,
			Message: "request timed out and may or may not have taken effect",
			Err:     context.Cause(ctx),
		}
	}
}

// AwaitAll sends all requests to an actor at once, and waits until each gets a response or ctx is done. The responses
// are discarded.
func AwaitAll(ctx context.Context, system *actor.ActorSystem, to *actor.PID, requests []any) {
	responses := make(answer, len(requests))
	asker, _ := system.ProcessRegistry.Add(responses, system.ProcessRegistry.NextId())
	defer system.ProcessRegistry.Remove(asker)
	for _, request := range requests {
		system.Root.RequestWithCustomSender(to, request, asker)
	}
	for range requests {
		select {
		case <-responses:
		case <-ctx.Done():
			return
		}
	}
}

// answer is a channel that acts as an [actor.Process], so that an ordinary goroutine can receive responses from actors.
// Responses are dropped if it is full. The alternatives are worse: spawning an actor costs more than most requests do,
// and the actor library's futures have a race in their timeouts.
type answer chan any

// SendUserMessage implements [actor.Process].
func (a answer) SendUserMessage(_ *actor.PID, msg any) {
	select {
	case a <- actor.UnwrapEnvelopeMessage(msg):
	default:
	}
}

// SendSystemMessage implements [actor.Process].
func (answer) SendSystemMessage(*actor.PID, any) {}

// Stop implements [actor.Process].
func (answer) Stop(*actor.PID) {}
