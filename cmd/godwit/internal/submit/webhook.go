package submit

import (
	"context"
	"fmt"
	"time"

	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
)

// describeWebhook prints the generated secret of a new transfer, or warns that there will be no event.
func (r *Runner) describeWebhook(want *pb.Transfer, found acquired) {
	hook := found.transfer.GetWebhook()
	switch {
	case want.GetWebhook() == nil:
	case found.done:
		r.App.Warn("the file is already complete, so --webhook sends no new event")
	case hook == nil:
		r.App.Warn("the transfer was already running without a webhook, so --webhook sends no event")
	case hook.GetSecret() != "":
		fmt.Fprintf(r.App.Stderr, "The secret that signs the webhook's deliveries: %s\n", hook.GetSecret())
	}
}

// AwaitWebhook keeps an embedded node running until it has tried to report the end of a transfer, which may be nil.
func (r *Runner) AwaitWebhook(ctx context.Context, s *session.Session, t *pb.Transfer) {
	if t.GetWebhook() != nil && t.GetFinishTime() != nil && s.Embedded() {
		r.awaitTask(ctx, s, transfer.WebhookTaskID(t.GetId(), t.GetFinishTime().AsTime()))
	}
}

// awaitTask keeps the embedded node running until a task has had an attempt, and none is in progress.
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
		select {
		case <-time.After(taskPoll):
		case <-ctx.Done():
		}
	}
	r.App.Warn("the webhook was not delivered: " + why + "; see 'godwit task show " + id + "'")
}
