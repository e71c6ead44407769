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

// describeWebhook prints the generated webhook secret for a new transfer, or warns that no event will be sent.
func (r *Runner) describeWebhook(want *pb.Transfer, found acquired) {
	hook := found.transfer.GetWebhook()
	switch {
	case want.GetWebhook() == nil:
	case found.done:
		r.App.Warn("ignoring --webhook: transfer is already complete")
	case hook == nil:
		r.App.Warn("ignoring --webhook: transfer was already started without a webhook")
	case hook.GetSecret() != "":
		fmt.Fprintf(r.App.Stderr, "Webhook signing secret: %s\n", hook.GetSecret())
	}
}

// AwaitWebhook keeps the embedded node running until it has tried to deliver the webhook for t, which may be nil.
func (r *Runner) AwaitWebhook(ctx context.Context, s *session.Session, t *pb.Transfer) {
	if t.GetWebhook() != nil && t.GetFinishTime() != nil && s.Embedded() {
		r.awaitTask(ctx, s, transfer.WebhookTaskID(t.GetId(), t.GetFinishTime().AsTime()))
	}
}

// awaitTask keeps the embedded node running until the task has been attempted at least once and is not running.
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
	r.App.Warn("failed to deliver webhook: " + why + "; see 'godwit task show " + id + "'")
}
