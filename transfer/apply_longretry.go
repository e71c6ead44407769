package transfer

import (
	"net/http"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file applies [errcode.RetryPolicy] to a transfer. The failures that patience outlasts count as Outages, and not as
// Failures. Otherwise a server that returns after a day would find no retries left for an expired session, and would
// be suspected of refusing ranges; see TestOutageUsesNoRetries.

// Outlasts reports whether the transfer is long-retry, and waits for the end of an error.
func (s *State) Outlasts(err *errcode.Error) bool {
	return s.Spec.RetryFor > 0 && s.retryPolicy().Outlasts(err) && (!err.IsResponse() || !s.actsAgain())
}

// retryPolicy returns the retry rule of the transfer. Content in memory does not show that the destination accepts the
// credentials, and bytes from before a retry may have been stored with other credentials.
func (s *State) retryPolicy() errcode.RetryPolicy {
	rule := s.Spec.RetryPolicy()
	inMemory := s.Spec.Direction != request.Upload && s.Gen.Upload == (UploadRef{}) && !s.Delivered
	hasCopied := s.Done() > 0 && !inMemory && s.SubmittedAt.IsZero()
	rule.Underway = s.Submission().Delayed || !s.Spec.Start.IsZero() || hasCopied
	return rule
}

// actsAgain reports whether a server may act on each repetition of the request, as it does for a POST.
func (s *State) actsAgain() bool {
	if s.Spec.Direction == request.Upload && s.Session.Protocol == "" { // only a probe has been sent
		return false
	}
	method := s.Spec.Method
	return method != "" && method != http.MethodGet && method != http.MethodHead && !s.repeatable()
}

// GivesUpAt returns when a transfer fails that waits only because of its patience, and otherwise zero. Every transfer
// waits for a network, for free space and for the outcome of publishing.
func (s *State) GivesUpAt() time.Time {
	if !s.Overdue || s.Spec.RetryFor == 0 || s.Phase != PhaseQueued || s.Err == nil || s.Err.Code == errcode.Offline || s.Err.Code == errcode.StoreFull {
		return time.Time{}
	}
	return s.FailingSince.Add(s.Spec.RetryFor)
}

// intercepted reports whether an error looks like a refusal, but may come from a portal or a missing disk.
func (m *machine) intercepted(err *errcode.Error) bool {
	return !err.Code.Retryable() && m.Outlasts(err)
}

// countOutage counts an attempt that has found the other side away. While the transfer has patience left for that
// error, countOutage returns the delay before the next attempt and true.
func (m *machine) countOutage(err *errcode.Error) (delay time.Duration, longRetry bool) {
	m.Err = err
	m.noteWait()
	if !m.Outlasts(err) {
		m.Outages++
		return 0, false
	}
	m.noteProgress()
	m.Outages++
	if m.FailingSince.IsZero() {
		m.FailingSince = m.c.Now
	}
	streak := errcode.Streak{Failures: m.Outages, Since: m.FailingSince, Err: err}
	step, delay := m.retryPolicy().Next(streak, m.c.Now, m.c.Random)
	m.Overdue = m.Overdue || step != errcode.TryAgain
	return delay, step != errcode.GiveUp
}

// awaitReturn releases the slot and tries again later, or fails the transfer if its patience has ended.
func (m *machine) awaitReturn(err *errcode.Error) {
	delay, longRetry := m.countOutage(err)
	if !longRetry {
		m.end(PhaseFailed, err)
		return
	}
	m.nextSource()
	m.halt()
	m.queue(m.c.Now.Add(delay))
}

// onHostAway takes the failure of another transfer as this transfer's own, so that it gets attention and meets its
// deadline without a request.
func (m *machine) onHostAway(ev HostAway) {
	m.noteProgress()
	if m.FailingSince.IsZero() {
		m.FailingSince = m.c.Now.Add(-errcode.LaterPause)
	}
	m.Outages = max(m.Outages, m.Spec.Retries, 1)
	if m.Phase == PhaseCompleting {
		m.completeLater(ev.Err)
		return
	}
	m.do(Release{})
	m.awaitReturn(ev.Err)
}

// SharesProbes reports whether the transfer lets others find out when its host is back.
func (s *State) SharesProbes() bool { return s.Spec.RetryFor > 0 && len(s.Spec.Mirrors) == 0 }

// TakesHostError reports whether [HostAway] may be applied in place of [Granted].
func (s *State) TakesHostError(err *errcode.Error) bool {
	waits := s.Phase == PhaseQueued || (s.Phase == PhaseCompleting && !s.Delivered)
	return waits && s.Outlasts(err)
}

// tryAtOnce ends the delay of a long-retry transfer that waits for its next attempt.
func (m *machine) tryAtOnce() {
	if m.FailingSince.IsZero() || m.NotBefore.IsZero() {
		return
	}
	m.Overdue = false // until this attempt fails
	m.NotBefore = time.Time{}
	m.persist()
	m.do(Queue{})
}

// endOutage forgets the failures that have found the other side away.
func (m *machine) endOutage() {
	m.Outages = 0
	m.FailingSince = time.Time{}
	m.Overdue = false
}
