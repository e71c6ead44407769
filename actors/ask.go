package actors

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/transfer/errcode"
)

// answer is an [actor.Process] that receives the response to one request: the first message that is
// sent to it. It is used because spawning an actor would cost more than most requests do, and the
// futures of the actor library have a race in their timeouts.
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

// ask sends a request and waits until the response arrives, ctx ends or all actors have stopped.
func (rt *router) ask(ctx context.Context, to *actor.PID, msg any) (any, error) {
	first := make(answer, 1)
	asker, _ := rt.actors.ProcessRegistry.Add(first, rt.actors.ProcessRegistry.NextId())
	defer rt.actors.ProcessRegistry.Remove(asker)
	rt.actors.Root.RequestWithCustomSender(to, msg, asker)
	select {
	case got := <-first:
		if _, dead := got.(*actor.DeadLetterResponse); dead {
			return nil, record.NotHere("")
		}
		return got, nil
	case <-rt.ended: // an actor that crashes answers nothing
		return nil, record.OutcomeUnknown("")
	case <-ctx.Done():
		return nil, &errcode.Error{Code: errcode.StoreUnavailable, Message: "the request timed out, so its outcome is unknown", Err: context.Cause(ctx)}
	}
}

// await is like ask, for a node that is starting. If the node fails meanwhile, await returns the
// reason.
func (s *System) await(ctx context.Context, to *actor.PID, msg any) error {
	answered := panics.Start(ctx, func() error {
		_, err := s.ask(ctx, to, msg)
		return err
	})
	select {
	case err := <-answered:
		return err
	case err := <-s.failed:
		return err
	}
}
