package completion

import (
	"fmt"

	"godwit/transfer/request"
	"godwit/transfer/task"
)

// notifications returns the tasks that send the outcome. The outcome is a success if the policy is
// met and, unless the policy is Quorum, all members completed.
func (m *machine) notifications() []Effect {
	err := m.memory.decision.err
	enoughCompleted := m.Spec.Policy == Quorum || m.Completed == len(m.Members)
	success := err == nil && enoughCompleted
	notice := request.Notice{
		ID:        m.Spec.ID,
		Status:    string(m.outcome()),
		Total:     len(m.Members),
		Completed: m.Completed,
		Failed:    m.Failed,
		Canceled:  m.Canceled,
	}
	if err != nil {
		notice.Error = err.Text()
	} else if !success {
		notice.Error = fmt.Sprintf("%d of %d transfers did not complete", len(m.Members)-m.Completed, len(m.Members))
	}
	var out []Effect
	for i, n := range m.Spec.Notifications {
		if spec, ok := task.Notifying(n, notice, success, m.now); ok {
			out = append(out, Notify{Index: i, ID: notificationID(m.Spec.ID, m.Run, i), Spec: spec})
		}
	}
	return out
}
