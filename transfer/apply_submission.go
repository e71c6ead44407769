package transfer

import (
	"cmp"
	"time"

	"godwit/transfer/evidence"
)

// This file keeps the [evidence.Submission] of a transfer. The actor of a delayed transfer checks a file before it
// replaces or moves it, and reports [Yielded] if the file is newer than the order.

// Submission returns the order on which the transfer acts. A planned transfer means the files as they are at its start.
func (s *State) Submission() evidence.Submission {
	order := evidence.Submission{Time: cmp.Or(s.SubmittedAt, s.Created), Delayed: s.Delayed || s.Spec.ParentDelayed}
	if s.Spec.Start.After(order.Time) {
		order.Time = s.Spec.Start
	}
	return order
}

// MayBeDelayed reports whether the transfer must check a file before replacing it, now or once it is old enough.
func (s *State) MayBeDelayed() bool {
	order := s.Submission()
	return order.Delayed || (!s.Spec.ParentScheduled && order.MayBeDelayed(s.Spec.RetryFor))
}

// onRepeated gives an unfinished transfer the time of its repeated command. It may still be waiting, so Waited stays.
// The record is written only if the order can matter, because a repeated list may have a million transfers.
func (m *machine) onRepeated() {
	mayDestroy := m.Spec.Replaces() || m.Spec.RemoveSource || m.uploads()
	if mayDestroy && !m.Phase.Terminal() && (m.Delayed || m.Spec.RetryFor > 0) {
		m.SubmittedAt = m.c.Now
		m.persist()
	}
}

// renewSubmission gives a transfer that is about to be queued the order of a user who starts or retries it.
func (m *machine) renewSubmission() {
	m.SubmittedAt = m.c.Now
	m.Delayed = false
}

// startNow drops the planned start of a transfer. Its order still covers the files that were written until then.
func (m *machine) startNow() {
	if m.Spec.Start.IsZero() {
		return
	}
	m.SubmittedAt = m.Submission().Time
	if m.SubmittedAt.After(m.c.Now) {
		m.SubmittedAt = m.c.Now
	}
	m.Spec.Start = time.Time{}
}

// noteWait records that the transfer is held up, unless it is not due yet.
func (m *machine) noteWait() {
	m.Delayed = m.Delayed || !m.c.Now.Before(m.Spec.Start)
}

func (m *machine) onYielded(ev Yielded) {
	// The command was repeated while the actor looked at the file, and may cover it.
	outdated := !ev.SubmittedAt.Equal(m.Submission().Time)
	publishes := m.Phase == PhaseCompleting && !m.Delivered
	if m.running() {
		m.Session.Sent = false // the request was recorded before the look
	}
	switch {
	case publishes && outdated:
		m.complete(true)
	case publishes:
		m.onStoreFailed(StoreFailed{Err: ev.Err})
	case !m.running():
	case outdated:
		m.halt()
		m.queue(time.Time{})
	default:
		m.recordAttempt(0, ev.Err)
		m.end(PhaseFailed, ev.Err)
	}
}
