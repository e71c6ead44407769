package transfer

import (
	"cmp"
	"time"

	"godwit/transfer/evidence"
)

// This file maintains a transfer's [evidence.Submission]. A delayed transfer's actor checks a file before replacing or
// moving it, and reports [Yielded] if the file changed after the transfer was submitted.

// Submission returns when the transfer was submitted and whether it was delayed. A scheduled transfer counts as
// submitted at its start time, so it applies to the files as they are then.
func (s *State) Submission() evidence.Submission {
	order := evidence.Submission{Time: cmp.Or(s.SubmittedAt, s.Created), Delayed: s.Delayed || s.Spec.ParentDelayed}
	if s.Spec.Start.After(order.Time) {
		order.Time = s.Spec.Start
	}
	return order
}

// MayBeDelayed reports whether the transfer is delayed or may become so, in which case it must check a file before
// replacing it.
func (s *State) MayBeDelayed() bool {
	order := s.Submission()
	return order.Delayed || (!s.Spec.ParentScheduled && order.MayBeDelayed(s.Spec.RetryFor))
}

// onRepeated updates an unfinished transfer's submission time when its command is rerun. Delayed is kept, since the
// transfer may still be waiting. The record is written only if the submission time can matter, because a rerun list may
// contain a million transfers.
func (m *machine) onRepeated() {
	mayDestroy := m.Spec.Replaces() || m.Spec.RemoveSource || m.uploads()
	if mayDestroy && !m.Phase.Terminal() && (m.Delayed || m.Spec.RetryFor > 0) {
		m.SubmittedAt = m.c.Now
		m.persist()
	}
}

// renewSubmission resets the submission time and the delayed flag when a user starts or retries the transfer.
func (m *machine) renewSubmission() {
	m.SubmittedAt = m.c.Now
	m.Delayed = false
}

// startNow clears a transfer's scheduled start time. The submission time advances to that start time or to now,
// whichever is earlier, so that it covers files written in the meantime.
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

// noteWait marks the transfer as delayed, unless its start time is still in the future.
func (m *machine) noteWait() {
	m.Delayed = m.Delayed || !m.c.Now.Before(m.Spec.Start)
}

func (m *machine) onYielded(ev Yielded) {
	// If the command was rerun while the actor checked the file, the new submission may cover the file.
	outdated := !ev.SubmittedAt.Equal(m.Submission().Time)
	publishes := m.Phase == PhaseCompleting && !m.Delivered
	if m.running() {
		m.Session.Sent = false // it was set before the check, but nothing was sent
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
