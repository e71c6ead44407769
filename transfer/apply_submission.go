package transfer

import (
	"cmp"
	"time"

	"godwit/transfer/evidence"
)

// This file tracks when a transfer was submitted; see [evidence.Submission]. If a transfer is delayed, its actor checks
// each file before replacing or moving it, and sends a [Yielded] event if the file changed after the transfer was
// submitted.

// Submission returns when the transfer was submitted and whether it was delayed. A scheduled transfer counts as
// submitted at its start time, so it may replace or move any file written before then.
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
	mayBecomeDelayed := !s.Spec.ParentScheduled && order.MayBeDelayed(s.Spec.RetryFor)
	return order.Delayed || mayBecomeDelayed
}

// onRepeated updates an unfinished transfer's submission time when its command is rerun. It does not clear Delayed,
// since the transfer may still be waiting. It saves the state only if the submission time matters, because one command
// may resubmit a million transfers.
func (m *machine) onRepeated() {
	if m.Phase == PhasePaused { // a log may have been rotated since the earlier command was interrupted
		m.forgetSize()
	}
	if m.keepsWaiting() { // the user asks for an attempt
		m.Slowed = false
		m.persist()
	}
	mayDestroy := m.Spec.Replaces() || m.Spec.RemoveSource || m.uploads()
	mayBeLate := m.Delayed || m.Spec.RetryFor > 0
	if mayDestroy && mayBeLate && !m.Phase.Terminal() {
		m.SubmittedAt = m.c.Now
		m.persist()
	}
}

// renewSubmission resets the submission time and the delayed flag when a user starts or retries the transfer.
func (m *machine) renewSubmission() {
	m.SubmittedAt = m.c.Now
	m.Delayed = false
}

// startNow clears a transfer's scheduled start time. The submission time becomes that start time or the current time,
// whichever is earlier, so that the transfer may replace files written while it was waiting.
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

// noteWait marks the transfer as delayed, so that it will not replace files written after it was submitted. Waiting for
// a scheduled start time does not count.
func (m *machine) noteWait() {
	m.Delayed = m.Delayed || !m.c.Now.Before(m.Spec.Start)
}

func (m *machine) onYielded(ev Yielded) {
	// If the command was rerun while the file was being checked, the check used the old submission time and must be
	// repeated.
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
