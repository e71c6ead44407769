package taskactor

import (
	"context"
	"io"
	"time"

	"godwit/actors/internal/requests/groups"
	"godwit/actors/record"
	"godwit/internal/webhook"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// Actions holds the functions that tasks need. Each may be nil if this node does not support it. Deliver and Run use
// the permissions of their context's namespace.
type Actions struct {
	// Deliver sends a webhook. *webhook.Client has a matching method.
	Deliver func(ctx context.Context, d webhook.Delivery) (webhook.Answer, error)
	// Run runs one of the commands defined in the node's configuration.
	Run func(ctx context.Context, c Command) CommandResult
	// Limit returns the maximum number of concurrent runs of a command, or 0 for no limit.
	Limit func(command string) int
	// Channel returns the webhook for a notification channel.
	Channel func(name string) (request.Webhook, bool)
	// Member encodes a group member for inclusion in the event returned by Finished.
	Member func(*record.View) ([]byte, error)
	// Finished returns the event for a finished group, including all its members. Summary returns
	// the same event with a link to the members instead.
	Finished func(id string, at time.Time, c *groups.Completion, members [][]byte) (webhook.Event, error)
	Summary  func(id string, at time.Time, c *groups.Completion) (webhook.Event, error)
	// Notice returns the event for a notification, or for a task that carries its own event data.
	Notice func(id string, at time.Time, t *task.State) (webhook.Event, error)
}

// Command is one run of a command.
type Command struct {
	// Name is the command's name in the node's configuration. Task is the task's ID.
	Name, Task string
	Attempt    int
	// Group is the ID of the task's completion group, or "".
	Group string
	// Attention is the error code that explains why the reported job needs attention, or "".
	Attention errcode.Code
	Input     io.Reader
}

// CommandResult is the result of a command.
type CommandResult struct {
	Exit    int
	HasExit bool
	// Output is the tail of the command's output.
	Output string
	// Err is nil if the command exited with status 0.
	Err *errcode.Error
}

// Guarded returns a copy of o that calls check before sending a webhook or running a command, so that a node that no
// longer owns the task cannot run it. Each action calls busy when it starts and the resulting done function when it
// finishes.
func (o Actions) Guarded(check func(ctx context.Context, op, name string) error, busy func() (done func())) Actions {
	deliver := o.Deliver
	run := o.Run
	if deliver != nil {
		o.Deliver = func(ctx context.Context, d webhook.Delivery) (webhook.Answer, error) {
			defer busy()()
			if err := check(ctx, "deliver", d.ID); err != nil {
				return webhook.Answer{}, backend.StoreError(err)
			}
			return deliver(ctx, d)
		}
	}
	if run != nil {
		o.Run = func(ctx context.Context, c Command) CommandResult {
			defer busy()()
			if err := check(ctx, "run", c.Task); err != nil {
				return CommandResult{Err: backend.StoreError(err)}
			}
			return run(ctx, c)
		}
	}
	return o
}
