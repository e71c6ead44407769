package completionactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/record"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
)

// cancellation is a request to cancel the group. It is used both as a queued effect and as that effect's result.
type cancellation struct {
	taskExists bool
	err        *errcode.Error
}

// cancel queues a cancellation and its response.
func (a *aggregator) cancel(to *actor.PID) {
	c := &cancellation{}
	a.Queue(c, owner.Reply{To: to, Make: func() *message.Result { return &message.Result{Err: c.err} }})
}

// findTask is the first step in canceling a group. It checks whether the group's task already exists, since a node that
// owned the group earlier may have created it. Queued responses wait for the read, so that a task created later cannot
// observe the group before the cancellation takes effect.
func (a *aggregator) findTask(ctx actor.Context, c *cancellation) {
	at := record.Address{Kind: record.KindTask, ID: completion.TaskID(a.At.ID, a.state.Run)}
	a.Await(ctx, func(ctx context.Context) any {
		stored, err := a.cfg.Records.ReadEntity(ctx, at)
		c.err = err
		c.taskExists = err == nil && stored.Version != ""
		return c
	})
}

// finishCancellation cancels the group once it is known whether its task exists.
func (a *aggregator) finishCancellation(c *cancellation) {
	if !a.exists {
		c.err = completionNotFound(a.At.ID)
	}
	if c.err == nil {
		c.err = a.applyFirst(completion.Cancel{TaskExists: c.taskExists})
	}
}
