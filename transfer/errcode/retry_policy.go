package errcode

import (
	"time"

	"godwit/transfer/backoff"
)

// RetryPolicy determines how long a transfer or sync keeps retrying.
type RetryPolicy struct {
	// Retries is the number of regular retries after the first attempt.
	Retries int
	// For is how long errors covered by [RetryPolicy.Outlasts] are retried without progress. If it is 0, only Retries
	// applies.
	For time.Duration
	// Interceptable is set if the server is not authenticated by a certificate, so that a page or redirect may come
	// from a captive portal.
	Interceptable bool
	// Underway is set if the job has already been delayed or has copied some data. Only such jobs keep retrying after a
	// [MaybeLapsed] error. Others fail immediately, so that the user notices wrong credentials.
	Underway bool
}

// Streak describes a job's consecutive failures since it last made progress.
type Streak struct {
	// Failures is the number of failures, Since is the time of the first, and Err is the most recent error.
	Failures int
	Since    time.Time
	Err      *Error
	// Wasteful is the result of [IsWasteful], and Slowdowns is the number of earlier [SlowDown] steps.
	Wasteful  bool
	Slowdowns int
}

// Step is the action that a job takes after a failure.
type Step int

// Step values.
const (
	// GiveUp fails the job.
	GiveUp Step = iota
	// TryAgain schedules a regular retry.
	TryAgain
	// KeepWaiting is like TryAgain, but the regular retries are exhausted and only the extended retry period keeps the
	// job alive, so it needs attention.
	KeepWaiting
	// SlowDown is like KeepWaiting, but the attempts waste data, so the delay grows to hours.
	SlowDown
)

// Next returns the step to take after a failure at time now, and the delay before the next attempt. random must be
// uniform in [0,1).
func (p RetryPolicy) Next(s Streak, now time.Time, random float64) (Step, time.Duration) {
	away := now.Sub(s.Since)
	quick := Retry(s.Err.Code.Class(), s.Failures, p.Retries)
	delay := Backoff(s.Failures, random)
	if away >= p.For || !p.Outlasts(s.Err) {
		if !quick {
			return GiveUp, 0
		}
		return TryAgain, max(delay, s.Err.RetryAfter)
	}
	if away >= firstHour {
		delay = LaterPause
	}
	delay = max(min(delay, LongestPause(away), p.For-away), s.Err.RetryAfter)
	// The regular retries are never slowed down, so a retry period cannot delay a job that would succeed without one. A
	// short period still has room for a few attempts. A full disk is retried soon, because the user may free space.
	if s.Wasteful && !quick && s.Err.Code != StoreFull {
		pause := backoff.Delay(firstWastePause, WastePause, s.Slowdowns+1)
		return SlowDown, max(delay, min(pause, p.For/4, p.For-away))
	}
	// Check the elapsed time as well as the retry count. With an extended retry period the delays are shorter, so a job
	// exhausts its retries before it would otherwise have failed. Conversely, a job that takes turns with others makes
	// fewer attempts and may never exhaust them.
	hasRetries := quick && away < LaterPause
	hasTime := s.Err.Code.Retryable() && away < usualTime(p.Retries)
	if hasRetries || hasTime {
		return TryAgain, delay
	}
	return KeepWaiting, delay
}

// Retry delays during a long outage. They leave time for the attempt itself, so that a job finishes within one minute
// of the server's recovery during the first hour, and within ten minutes after that.
const (
	firstHour  = time.Hour
	earlyPause = 50 * time.Second
	// LaterPause is the delay between attempts after the first hour.
	LaterPause = 9 * time.Minute
)

// LongestPause returns the maximum delay between attempts for a job with an extended retry period, given how long the
// outage has lasted.
func LongestPause(away time.Duration) time.Duration {
	if away < firstHour {
		return earlyPause
	}
	return LaterPause
}

// EndsOnWaking reports whether a job that waits until retryAt tries at once after the wall clock jumped. A longer delay
// than that of an outage has another cause, which sleep does not remove, but another network may.
func EndsOnWaking(retryAt, now time.Time, newNetwork bool) bool {
	rest := retryAt.Round(0).Sub(now)
	longest := LaterPause
	if newNetwork {
		longest = WastePause
	}
	return !retryAt.IsZero() && rest <= longest
}

// usualTime returns the expected total delay for the given number of retries with the regular backoff.
func usualTime(retries int) (total time.Duration) {
	for n := range retries {
		total += backoff.Delay(firstBackoff, maxBackoff, n+1) / 2
	}
	return total
}

// Outlasts reports whether err is an outage that the job keeps retrying for the period p.For.
func (p RetryPolicy) Outlasts(err *Error) bool {
	if err.Reason == MaybeLapsed && !p.Underway {
		return false
	}
	intercepted := p.Interceptable && err.MayBePortal()
	mayEnd := err.IsOutage() || intercepted
	return p.For != 0 && mayEnd
}

// Accepts reports whether a new job should be accepted despite err, and retried for the period p.For. It returns false
// for expired credentials, because the user is still present and can log in again. A clock is usually corrected
// without a user.
func (p RetryPolicy) Accepts(err *Error) bool {
	userCanFix := err.Reason.ConcernsLogin() && err.Reason != WrongClock
	return p.Outlasts(err) && !userCanFix
}

// IsOutage reports whether the error could be caused by a network failure, a captive portal, an unavailable server, a
// missing disk or expired credentials. Rejected logins are excluded, because retrying can lock the account. Unknown
// host names are included, because names on a VPN stop resolving when it disconnects, which is indistinguishable from a
// typo.
func (e *Error) IsOutage() bool {
	const loginRequired = 511
	switch e.Code {
	case Offline, DNS, DNSTemporary, Connect, Reset, Timeout, Stall, Slow, TLSHandshake, TLSVerify, StatusRetry,
		StoreUnavailable, StoreFull, DestUnmounted, SourceUnmounted:
		return true
	}
	return (e.Status == loginRequired && !e.MayBePortal()) || e.Reason.ConcernsLogin() || e.Reason == Unproved
}

// MayBePortal reports whether the error could be caused by a captive portal that sent a page or redirect instead of the
// expected response.
func (e *Error) MayBePortal() bool {
	switch e.Code {
	case WebPage, ListFailed, RedirectMany, RedirectBody, Downgrade:
		return true
	}
	unexpected := e.Code == Status || e.Code == StoreInvalid
	belowErrors := e.Status > 0 && e.Status < 400
	return unexpected && belowErrors
}
