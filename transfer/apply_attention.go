package transfer

import (
	"cmp"
	"slices"
	"time"

	"godwit/transfer/backoff"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file handles two kinds of pause that can end without user action: waiting for a network, and waiting after an
// error that the URL resolver may be able to fix.

// Backoff limits for paused transfers.
const (
	minOfflineWait = 5 * time.Second
	maxOfflineWait = time.Minute
	minResolveWait = time.Minute
	maxResolveWait = time.Hour
)

// backoffBetween returns an exponential backoff delay in the range [first, most]. Jitter shortens the delay by up to
// 25%.
func backoffBetween(first, most time.Duration, tries int, random float64) time.Duration {
	wait := backoff.Delay(first, most, tries)
	return max(wait-time.Duration(random*float64(wait/4)), first)
}

// offline pauses the transfer until a network is available. The outage does not count as a failure
// of a server.
func (m *machine) offline(err *errcode.Error) {
	m.countOutage(err) // there is no time limit, regardless of RetryFor
	m.NotBefore = m.c.Now.Add(backoffBetween(minOfflineWait, maxOfflineWait, m.Outages, m.c.Random))
	m.nextSource()
	m.addPause(PauseNoNetwork)
	m.pause()
}

// askForAttention pauses a transfer because of an error that a user can fix. The transfer fails at
// its attention deadline, which unsuccessful attempts do not extend.
func (m *machine) askForAttention(err *errcode.Error) {
	m.Err = err
	if m.AttentionDeadline.IsZero() {
		ttl := cmp.Or(m.Spec.AttentionTTL, request.DefaultAttentionTTL)
		m.AttentionDeadline = m.c.Now.Add(ttl)
	}
	m.addPause(PauseRecoverableError)
	m.NotBefore = m.c.Now
	if m.Resolves > 0 {
		// The URL resolver was already called and its response did not fix the error, so back off before calling it
		// again.
		m.NotBefore = m.c.Now.Add(backoffBetween(minResolveWait, maxResolveWait, m.Resolves, m.c.Random))
	}
	m.pause()
	m.announce()
	m.handleAttention()
}

// clearAttention resets the attention deadline and the resolver state.
func (m *machine) clearAttention() {
	m.AttentionDeadline = time.Time{}
	m.Resolves = 0
	m.Resolving = false
}

func (m *machine) onWoken() {
	switch {
	case m.Phase != PhasePaused:
	case slices.Equal(m.Pauses, []PauseReason{PauseNoNetwork}):
		if !m.c.Now.Before(m.NotBefore) {
			m.Pauses = nil
			m.queue(time.Time{})
		}
	case slices.Contains(m.Pauses, PauseRecoverableError):
		m.handleAttention()
	}
}

// handleAttention fails a transfer whose deadline has passed, or calls its resolver if a call is
// due.
func (m *machine) handleAttention() {
	switch {
	case !m.c.Now.Before(m.AttentionDeadline):
		m.expire()
	case m.resolvable() && !m.Resolving && !m.c.Now.Before(m.NotBefore):
		m.Resolving = true
		m.do(Resolve{})
	}
}

func (m *machine) expire() {
	why := errcode.Errorf(errcode.Attention, "transfer was paused on a recoverable HTTP status and not resumed in time")
	if m.Err != nil {
		why.Message += ": " + m.Err.Message
		why.Status = m.Err.Status
	}
	m.end(PhaseFailed, why)
}

// onResolved resumes the transfer with the URL and headers that the resolver returned, or schedules another call if
// there are none.
func (m *machine) onResolved(ev Resolved) {
	if !m.Resolving {
		return
	}
	m.Resolving = false
	if m.Phase != PhasePaused || !slices.Contains(m.Pauses, PauseRecoverableError) {
		return
	}
	m.Resolves++
	if !ev.Found || m.checkChange(ev.Source, ev.Headers, nil) != nil {
		m.NotBefore = m.c.Now.Add(backoffBetween(minResolveWait, maxResolveWait, m.Resolves, m.c.Random))
		m.persist()
		return
	}
	if ev.Source != nil {
		m.replaceSource(*ev.Source)
	}
	setIfGiven(&m.Spec.Server().Headers, ev.Headers)
	m.SourcesTried = 0
	m.unpause(PauseRecoverableError)
}

// unpause clears the given reasons for pausing the transfer, and queues it if it is no longer paused for any other
// reason.
func (m *machine) unpause(reasons ...PauseReason) {
	m.Pauses = slices.DeleteFunc(slices.Clone(m.Pauses), func(r PauseReason) bool { return slices.Contains(reasons, r) })
	if len(m.Pauses) == 0 {
		m.queue(time.Time{})
	} else {
		m.persist()
	}
}

// resolvable reports whether the transfer has a URL resolver and may use it.
func (s *State) resolvable() bool {
	return s.Spec.Resolver.URL != "" && !s.awaitsResume()
}

// awaitsResume reports whether the transfer was paused by a user or by its client exiting.
func (s *State) awaitsResume() bool { return slices.Contains(s.Pauses, PauseApplication) || s.held() }

// WakeAt returns the time at which a paused transfer must next be woken, or the zero time if there is none.
func (s *State) WakeAt() time.Time {
	switch {
	case s.Phase != PhasePaused:
	case s.Waits():
		if !slices.Contains(s.Pauses, PauseApplication) {
			return s.WaitUntil
		}
	case slices.Equal(s.Pauses, []PauseReason{PauseNoNetwork}):
		return s.NotBefore
	case slices.Contains(s.Pauses, PauseRecoverableError):
		if s.resolvable() && s.NotBefore.Before(s.AttentionDeadline) {
			return s.NotBefore
		}
		return s.AttentionDeadline
	}
	return time.Time{}
}
