package transfer

import (
	"net/http"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file applies [errcode.RetryPolicy] to a transfer. Errors that are retried for the RetryFor period ("long retry")
// are counted in Outages, not in Failures. Otherwise, when a server came back after a day, the transfer would have no
// retries left to recover from an expired session, and would conclude that the server rejects ranges; see
// TestOutageUsesNoRetries.

// Outlasts reports whether the transfer keeps retrying after err for its RetryFor period. It returns false if RetryFor
// is not set.
func (s *State) Outlasts(err *errcode.Error) bool {
	if s.Spec.RetryFor <= 0 || !s.retryPolicy().Outlasts(err) {
		return false
	}
	return !err.IsResponse() || !s.actsAgain()
}

// retryPolicy returns the transfer's retry policy. A transfer that has stored data counts as underway, because that
// shows that the destination accepted its credentials. Data held only in memory does not count, nor does data stored
// before a manual retry, which may have changed the credentials.
func (s *State) retryPolicy() errcode.RetryPolicy {
	rule := s.Spec.RetryPolicy()
	inMemory := s.downloadLacksUpload() && !s.Delivered
	hasCopied := s.Done() > 0 && !inMemory && s.SubmittedAt.IsZero()
	rule.Underway = s.Submission().Delayed || !s.Spec.Start.IsZero() || hasCopied
	return rule
}

// downloadLacksUpload reports whether the transfer is a download with no recorded upload for its partial data.
func (s *State) downloadLacksUpload() bool {
	return s.Spec.Direction != request.Upload && s.Gen.Upload == (UploadRef{})
}

// actsAgain reports whether repeating the request may repeat its side effects, as with a POST.
func (s *State) actsAgain() bool {
	if s.Spec.Direction == request.Upload && s.Session.Protocol == "" { // only a probe has been sent
		return false
	}
	safe := s.Spec.OnlyReads() || s.Spec.Method == http.MethodHead
	return !safe && !s.repeatable()
}

// GivesUpAt returns the time at which the transfer will fail if it is still retrying only because of its RetryFor
// period. Otherwise it returns the zero time. Waiting for a network, for free space or for the outcome of publishing is
// not limited by RetryFor.
func (s *State) GivesUpAt() time.Time {
	limited := s.Overdue && s.Spec.RetryFor != 0
	awaitsRetry := s.Phase == PhaseQueued && s.Err != nil
	if !limited || !awaitsRetry {
		return time.Time{}
	}
	if s.Err.Code == errcode.Offline || s.Err.Code == errcode.StoreFull {
		return time.Time{}
	}
	return s.FailingSince.Add(s.Spec.RetryFor)
}

// intercepted reports whether err is normally permanent but is retried for the RetryFor period, because a captive
// portal or an unmounted disk may have caused it.
func (m *machine) intercepted(err *errcode.Error) bool {
	return !err.Code.Retryable() && m.Outlasts(err)
}

// countOutage counts an attempt that failed because the source or destination was unavailable. If long retry covers the
// error and has not timed out, it returns the delay before the next attempt and true.
func (m *machine) countOutage(err *errcode.Error) (delay time.Duration, longRetry bool) {
	m.Err = err
	m.noteWait()
	if !m.Outlasts(err) {
		m.Outages++
		return 0, false
	}
	m.noteProgress()
	m.Outages++
	wasteful := m.countWaste()
	if m.FailingSince.IsZero() {
		m.FailingSince = m.c.Now
	}
	streak := errcode.Streak{Failures: m.Outages, Since: m.FailingSince, Err: err, Wasteful: wasteful, Slowdowns: m.Slowdowns}
	step, delay := m.retryPolicy().Next(streak, m.c.Now, m.c.Random)
	m.Overdue = m.Overdue || step != errcode.TryAgain
	m.Slowed = step == errcode.SlowDown
	if m.Slowed {
		m.Slowdowns++
	}
	return delay, step != errcode.GiveUp
}

// awaitReturn gives up the transfer's concurrency slot and schedules a retry, or fails the transfer if its RetryFor
// period has expired.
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

// onHostAway treats an error that another transfer got from the same host as this transfer's own failure. This lets the
// transfer be flagged as needing attention, and eventually time out, without sending a request.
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

// SharesProbes reports whether the transfer relies on other transfers' requests to detect that its host has recovered.
func (s *State) SharesProbes() bool { return s.Spec.RetryFor > 0 && len(s.Spec.Mirrors) == 0 }

// TakesHostError reports whether the transfer is waiting to run and would keep retrying after err. If so, it can be
// given another transfer's error in a [HostAway] event instead of a [Granted] event, so that it need not contact the
// unreachable host itself.
func (s *State) TakesHostError(err *errcode.Error) bool {
	publishes := s.Phase == PhaseCompleting && !s.Delivered
	waits := s.Phase == PhaseQueued || publishes
	return waits && s.Outlasts(err)
}

// tryAtOnce skips the backoff delay of a long-retry transfer that is waiting for its next attempt.
func (m *machine) tryAtOnce() {
	if m.FailingSince.IsZero() || m.NotBefore.IsZero() {
		return
	}
	m.Overdue = false // until this attempt fails
	m.NotBefore = time.Time{}
	m.persist()
	m.do(Queue{})
}

// endOutage resets the outage counter and the long-retry timer.
func (m *machine) endOutage() {
	m.Outages = 0
	m.FailingSince = time.Time{}
	m.Overdue = false
	m.Slowed = false
	m.Slowdowns = 0
}
