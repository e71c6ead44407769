package transferactor

import (
	"context"
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/tracing"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/namespace"
	"godwit/transfer/task"
)

// announce creates a task for each of the transfer's notifications and for its webhook. It is retried until all the
// tasks exist, even if the transfer moves to another node.
func (t *transferActor) announce(ctx actor.Context) {
	tasks := announcements(&t.state)
	if t.state.Spec.Webhook != nil && t.state.Phase.Terminal() {
		tasks = append(tasks, t.webhookTask())
	}
	flush := t.Flusher(ctx, func() {
		if t.state.Phase.Terminal() && !t.state.Announced && !t.state.Purging {
			t.Queue(transfer.Persist{})
		}
	})
	t.Go(ctx, func(c context.Context) any {
		for i := range tasks {
			if err := t.cfg.CreateTask(c, &tasks[i], flush); err != nil {
				t.cfg.Logger.WarnContext(c, "failed to send notification", slog.String("transfer", t.ID), slog.Any("error", err))
			}
		}
		if c.Err() != nil {
			return nil
		}
		return &eventReported{event: transfer.Announced{}}
	})
}

// webhookTask returns the task that sends the transfer's result to its webhook.
func (t *transferActor) webhookTask() task.State {
	s := &t.state
	view := &record.View{State: *s, OnWire: s.OnWire}
	t.stored.rec.Identify(view)
	data, err := t.cfg.Render(view)
	if err != nil {
		t.cfg.Logger.Warn("failed to render webhook event, sending only the status", slog.String("transfer", t.ID), slog.Any("error", err))
		data = fmt.Appendf(nil, `{"id":%q,"status":%q}`, namespace.Plain(t.ID), s.Phase.Status())
	}
	spec := task.Calling(s.Spec.Webhook)
	spec.Text = string(data)
	spec.Headers = tracing.Carry(spec.Headers, s.Spec.Traceparent)
	return task.State{ID: transfer.WebhookTaskID(t.ID, s.Finished), Spec: spec, Transfer: t.ID}
}

// announcements returns the notification tasks. Their IDs are derived from the event, so that a second owner creates no
// duplicates.
func announcements(s *transfer.State) []task.State {
	var out []task.State
	notice, success := s.Notice()
	for i, n := range s.Spec.Notifications {
		if spec, ok := task.Notifying(n, notice, success, s.Updated.UTC()); ok {
			spec.Headers = tracing.Carry(nil, s.Spec.Traceparent)
			out = append(out, task.State{ID: announcementID(s, i), Spec: spec, Transfer: s.Spec.ID})
		}
	}
	return out
}

func announcementID(s *transfer.State, index int) string {
	sum := sha256.Sum256([]byte(s.Spec.ID + "\x00" + s.Phase.Status() + "\x00" + s.Finished.UTC().Format(time.RFC3339Nano) + "\x00" +
		s.AttentionDeadline.UTC().Format(time.RFC3339Nano)))
	digest := base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(sum[:16])
	return namespace.Qualify(namespace.Of(s.Spec.ID), fmt.Sprintf("note%d_%s", index, strings.ToLower(digest)))
}
