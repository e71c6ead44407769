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

// findTask reads the record of the group's task, which a previous owner may have created. It blocks pending responses,
// so a task created after this read cannot see the group before it is canceled.
func (a *aggregator) findTask(ctx actor.Context, c *cancellation) {
	at := record.Address{Kind: record.KindTask, ID: completion.TaskID(a.At.ID, a.state.Run)}
	a.Await(ctx, func(ctx context.Context) any {
		stored, err := a.cfg.Records.ReadEntity(ctx, at)
		c.err = err
		c.taskExists = err == nil && stored.Version != ""
		return c
	})
}

// finishCancellation cancels the group and queues the write ahead of the pending responses.
func (a *aggregator) finishCancellation(c *cancellation) {
	if !a.exists {
		c.err = completionNotFound(a.At.ID)
	}
	if c.err == nil {
		later := a.Pending
		a.Pending = nil
		c.err = a.apply(completion.Cancel{TaskExists: c.taskExists})
		a.Queue(later...)
	}
}
