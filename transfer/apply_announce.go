package transfer

import (
	"crypto/sha256"
	"fmt"
	"time"

	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// announce sends notifications that the transfer has finished or needs attention. Notifications for a finished transfer
// are repeated until the saved state shows that they were sent.
func (m *machine) announce() {
	if m.hasAnnouncements() {
		m.Announcing = true
		m.do(Announce{})
	}
}

func (s *State) hasAnnouncements() bool {
	webhookDue := s.Spec.Webhook != nil && s.Phase.Terminal()
	return len(s.Spec.Notifications) > 0 || webhookDue
}

// WebhookTaskID returns the ID of the task that reports a finished transfer to its webhook. The ID is the same on every
// node, but changes if the transfer is retried.
func WebhookTaskID(id string, finished time.Time) string {
	return namespace.Derive(id, func(id string) string {
		sum := sha256.Sum256(fmt.Appendf(nil, "%s %d", id, finished.UnixNano()))
		return fmt.Sprintf("transfer_%x", sum[:16])
	})
}

func (m *machine) onAnnounced() {
	m.Announcing = false
	if m.Phase.Terminal() && !m.Announced {
		m.Announced = true
		m.persist()
	}
}

// endUnannounced reports whether the transfer is finished but its notifications are still unsent.
func (s *State) endUnannounced() bool {
	return s.Phase.Terminal() && s.hasAnnouncements() && !s.Announced
}

// Notice returns the template variables for the transfer's notifications and reports whether the transfer succeeded.
func (s *State) Notice() (n request.Notice, success bool) {
	n = request.Notice{ID: s.Spec.ID, Status: s.Phase.Status(), Total: 1}
	switch s.Phase {
	case PhaseCompleted:
		n.Completed = 1
	case PhaseFailed:
		n.Failed = 1
	case PhaseCanceled:
		n.Canceled = 1
	}
	if s.Err != nil && s.Phase != PhaseCompleted {
		n.Error = namespace.PlainError(namespace.Of(s.Spec.ID), s.Err).Text()
	} else if s.Phase == PhaseCanceled {
		n.Error = "the transfer was canceled"
	}
	if warning := s.AttentionWarning(); warning != nil {
		n.Warning = namespace.PlainError(namespace.Of(s.Spec.ID), warning).Text()
	}
	return n, s.Phase == PhaseCompleted
}
