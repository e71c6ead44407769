package completion

import (
	"encoding/json"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/task"
)

// maxUnsuccessful is the maximum number of members listed in a group's failure event.
const maxUnsuccessful = 100

func checkWebhookOnFailure(s Spec) *errcode.Error {
	hasWebhook := s.Task != nil && s.Task.Kind == task.Webhook
	if s.WebhookOnFailure && !hasWebhook {
		return errcode.Invalid(errcode.Field, "webhook_on_failure", "failure events require a webhook")
	}
	return nil
}

// reportFailure returns the effect that notifies the group's webhook that the policy cannot be met. The task gets its
// own copy of the data, because the group is finished and may be replaced before delivery.
func (m *machine) reportFailure(cause *errcode.Error) Notify {
	named := m.Unsuccessful[:min(len(m.Unsuccessful), maxUnsuccessful)]
	data := map[string]any{
		"id":           namespace.Plain(m.Spec.ID),
		"status":       PhaseFailed,
		"error":        map[string]any{"code": cause.Code, "message": cause.Message},
		"members":      map[string]int{"total": len(m.Members), "completed": m.Completed, "failed": m.Failed, "canceled": m.Canceled},
		"unsuccessful": append([]string{}, namespace.PlainAll(named)...),
	}
	if len(m.Spec.Labels) > 0 {
		data["labels"] = m.Spec.Labels
	}
	text, _ := json.Marshal(data) // cannot fail for strings and numbers
	spec := *m.Spec.Task
	spec.Text = string(text)
	return Notify{Index: len(m.Spec.Notifications), ID: derive("failure_", withRun(m.Spec.ID, m.Run)), Spec: spec}
}
