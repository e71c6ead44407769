package submit

import (
	"context"
	"fmt"

	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	"godwit/internal/retry"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
)

// describeWebhook prints the webhook's generated secret, or a warning if --webhook has no effect.
func (r *Runner) describeWebhook(want *pb.Transfer, found *pb.EnsureTransferResponse) {
	hook := found.GetTransfer().GetWebhook()
	switch {
	case want.GetWebhook() == nil:
	case isCurrent(found):
		r.App.Warn("ignoring --webhook: transfer is already complete")
	case hook == nil:
		r.App.Warn("ignoring --webhook: transfer was already started without a webhook")
	case hook.GetSecret() != "":
		fmt.Fprintf(r.App.Stderr, "Webhook signing secret: %s\n", hook.GetSecret())
	}
}

// AwaitWebhook waits until delivery of the transfer's webhook has been attempted. It does nothing if a server is used or t is
// nil.
func (r *Runner) AwaitWebhook(ctx context.Context, s *session.Session, t *pb.Transfer) {
	if t.GetWebhook() != nil && t.GetFinishTime() != nil && s.Embedded() {
		r.awaitTask(ctx, s, transfer.WebhookTaskID(t.GetId(), t.GetFinishTime().AsTime()))
	}
}

// awaitTask waits until the task has finished at least one attempt, and prints a warning if it failed.
func (r *Runner) awaitTask(ctx context.Context, s *session.Session, id string) {
	ctx, cancel := context.WithTimeout(ctx, taskTimeout)
	defer cancel()
	why := "no response"
	for ctx.Err() == nil {
		t, err := s.Task(ctx, id) // the task may not exist yet
		if err == nil && t.GetStatus() == pb.Task_SUCCEEDED {
			return
		}
		if t.GetError() != nil && t.GetStatus() != pb.Task_RUNNING {
			why = progress.ErrorText(t.GetError())
			break
		}
		_ = retry.Sleep(ctx, taskPoll) // the loop checks ctx
	}
	r.App.Warn("failed to deliver webhook: " + why + "; see '" + s.CommandLine("task", "show", id) + "'")
}
