package errcode

import (
	"time"

	"godwit/transfer/backoff"
)

// RetryPolicy is the rule that says how long a transfer or a sync keeps trying.
type RetryPolicy struct {
	// Retries is how many quick attempts may follow the first.
	Retries int
	// For is how long failures that [RetryPolicy.Outlasts] may go on without progress. With 0, only Retries counts.
	For time.Duration
	// Interceptable means that no certificate proves who responds, so a page or a redirect may be a portal's.
	Interceptable bool
	// Underway means that the job is past its first attempt: it waited, or it copied something. Only such a job waits
	// after [MaybeLapsed]. Any other job fails at once, so that its user sees a mistake in the credentials.
	Underway bool
}

// Streak describes the failures of some work since its last progress.
type Streak struct {
	// Failures counts them. Since is the time of the first, and Err the error of the last.
	Failures int
	Since    time.Time
	Err      *Error
}

// Step is what work does after a failure.
type Step int

// The steps.
const (
	// GiveUp fails the work.
	GiveUp Step = iota
	// TryAgain is one of the usual quick attempts.
	TryAgain
	// KeepWaiting is like TryAgain, but the work would have failed without patience, so it needs attention.
	KeepWaiting
)

// Next returns the step after a failure at the time now, and the delay before the next attempt. The argument random
// is uniform in [0,1).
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
	// A long-retry job has shorter delays, so it uses up its retries before other work would have failed.
	// Work that takes turns with other work has fewer attempts, and may never use them up.
	if (quick && away < LaterPause) || (s.Err.Code.Retryable() && away < usualTime(p.Retries)) {
		return TryAgain, delay
	}
	return KeepWaiting, delay
}

// The pauses leave some time for the attempt, so that work ends within one minute or ten minutes of a return.
const (
	firstHour  = time.Hour
	earlyPause = 50 * time.Second
	// LaterPause is the time between two attempts after the first hour.
	LaterPause = 9 * time.Minute
)

// LongestPause returns the longest time between two attempts of a long-retry job whose other side has been away so long.
func LongestPause(away time.Duration) time.Duration {
	if away < firstHour {
		return earlyPause
	}
	return LaterPause
}

// usualTime returns how long the delays of so many retries take on average without patience.
func usualTime(retries int) (total time.Duration) {
	for n := range retries {
		total += backoff.Delay(firstBackoff, maxBackoff, n+1) / 2
	}
	return total
}

// Outlasts reports whether a long-retry job waits for the end of an error.
func (p RetryPolicy) Outlasts(err *Error) bool {
	if err.Reason == MaybeLapsed && !p.Underway {
		return false
	}
	return p.For != 0 && (err.IsOutage() || (p.Interceptable && err.MayBePortal()))
}

// Accepts reports whether a new long-retry job is accepted despite an error. After a lapsed login it is not, because the
// user is still there to log in again.
func (p RetryPolicy) Accepts(err *Error) bool { return p.Outlasts(err) && !err.Reason.ConcernsLogin() }

// IsOutage reports whether a network, a portal, a server that is away, a missing disk or a lapsed login can cause an
// error. A refused login is not among these: repeating it can lock an account. An unknown name is, because the names
// of a VPN vanish with it, and nothing tells that from a typing mistake.
func (e *Error) IsOutage() bool {
	const loginRequired = 511
	switch e.Code {
	case Offline, DNS, DNSTemporary, Connect, Reset, Timeout, Stall, Slow, TLSHandshake, TLSVerify, StatusRetry,
		StoreUnavailable, StoreFull, DestUnmounted, SourceUnmounted:
		return true
	}
	return (e.Status == loginRequired && !e.MayBePortal()) || e.Reason.ConcernsLogin() || e.Reason == Unproved
}

// MayBePortal reports whether an error is about a page or a redirect in place of the expected response.
func (e *Error) MayBePortal() bool {
	switch e.Code {
	case WebPage, ListFailed, RedirectMany, RedirectBody, Downgrade:
		return true
	}
	return (e.Code == Status || e.Code == StoreInvalid) && e.Status > 0 && e.Status < 400
}
