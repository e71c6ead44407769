package shard

import (
	"fmt"
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/message"
	"godwit/actors/internal/owner"
	"godwit/transfer/errcode"
)

// child is a shard's view of the actor of a record.
type child struct {
	// pid is nil while there is no actor.
	pid *actor.PID
	// sent is the number of the last request. An idle actor that has seen that request may be
	// stopped.
	sent int
	// stopping means that the actor was told to stop. held has the requests that wait until it has
	// stopped.
	stopping bool
	held     []message.Held
	// crashes counts crashes in a row.
	crashes int
	// fault is why no actor can be started any more, or nil.
	fault *errcode.Error
}

// is reports whether pid is this child's actor.
func (c *child) is(pid *actor.PID) bool { return c.pid != nil && c.pid.Equal(pid) }

// spawn starts the actor of a record.
func (s *shard) spawn(ctx actor.Context, c *child, name string, produce actor.Producer) {
	s.spawned++
	c.sent, c.stopping = 0, false
	props := actor.PropsFromProducer(produce, owner.LogCrashes(s.cfg.Logger), actor.WithDispatcher(s.cfg.Pool))
	pid, err := ctx.SpawnNamed(props, fmt.Sprintf("%s.%d", name, s.spawned))
	if err != nil {
		s.cfg.Logger.Error("actor not started", slog.String("actor", name), slog.Any("error", err))
		return
	}
	c.pid = pid
}

// send sends a request to the actor.
func (c *child) send(ctx actor.Context, msg any, sender *actor.PID) {
	c.sent++
	ctx.RequestWithCustomSender(c.pid, &message.Numbered{Number: c.sent, Message: msg}, sender)
}

// hold keeps a request until the actor has stopped.
func (c *child) hold(msg any, sender *actor.PID) {
	c.held = append(c.held, message.Held{Message: msg, Sender: sender})
}

// isIdle reports whether an actor that reported being idle has received no request since.
func (c *child) isIdle(ctx actor.Context, lastSeen int) bool {
	return c.is(ctx.Sender()) && !c.stopping && c.sent == lastSeen
}

// stop stops the actor without handling its pending messages.
func (c *child) stop(ctx actor.Context) {
	c.stopping = true
	ctx.Stop(c.pid)
}

// poison stops the actor after its pending messages.
func (c *child) poison(ctx actor.Context) {
	c.stopping = true
	ctx.Poison(c.pid)
}

// release returns the held requests.
func (c *child) release() []message.Held {
	held := c.held
	c.held = nil
	return held
}
