package hostgate

import (
	"cmp"
	"fmt"
	"net/http"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/request"
)

// longBan is how long a host must have been rejecting all requests before the gate prefers files that were never
// rejected for testing whether the host has recovered. Shorter runs of rejections can also be caused by a low rate
// limit.
const longBan = 5 * time.Second

// pausedUntil returns the earliest time at which the request may start if requests for its login are paused.
func (p *Pass) pausedUntil() time.Time {
	l := p.login
	if l.pause.Lasted >= longBan && l.learner.WasRefused(p.subject()) {
		// A few broken files that always get 503 can trigger a ban on a healthy host. If their retries were the probes,
		// every probe would fail and good files would keep waiting. Delay previously rejected files slightly, so that
		// another request becomes the probe.
		return l.pause.Until().Add(time.Millisecond)
	}
	return l.pause.Until()
}

// waitsForBan reports whether the request should keep waiting for the host to lift its ban on the login, because the
// ban has not yet exceeded [Call.MaxBanWait].
func (p *Pass) waitsForBan() bool {
	return p.login.pause.Lasted < cmp.Or(p.call.MaxBanWait, hostlimit.MaxBanWait(request.DefaultRetries))
}

// pauseError returns an error if a queued request must fail instead of waiting for the end of a pause.
func (p *Pass) pauseError(now time.Time) error {
	pause := &p.login.pause
	if !pause.Until().After(now) {
		return nil
	}
	// A move checks that its source is unchanged before deleting it. If the file were replaced during a long pause, the
	// delayed request would delete a file that was never copied. Fail instead, so that the next attempt checks again.
	// See TestFirstNamedTimeHoldsItsLogin.
	staleCheck := (p.class == AfterCheck || p.check != nil) && pause.Until().Sub(p.arrived) > maxCheckAge
	named := max(pause.Named().Sub(now), 0)
	// Other requests always wait until a Retry-After time, but wait only a limited time for a ban to end. A host that
	// never recovers is probed as rarely as every 90s. Without the limit, every attempt would wait for its own probe,
	// and a job with hundreds of files would take many hours to fail. See TestEndlessBanEndsJobsAfterRetryFor.
	if !staleCheck && (named > 0 || p.waitsForBan()) {
		return nil
	}
	status := http.StatusTooManyRequests
	if pause.Refusal == hostlimit.Unavailable {
		status = http.StatusServiceUnavailable
	}
	return &errcode.Error{
		Code:       errcode.StatusRetry,
		Status:     status,
		RetryAfter: named,
		Message:    fmt.Sprintf("request not sent: server is rejecting all requests (%d %s)", status, http.StatusText(status)),
	}
}

// isRefusedProbe reports whether a rejected read should be queued again instead of failing. That is the case if it was
// sent only to test whether the host has lifted its ban, and it may still wait for the ban to end. It acquires the
// lock.
func (p *Pass) isRefusedProbe(access Access, status int) bool {
	if p == nil || !p.isProbe || access != Reading {
		return false
	}
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	outcome := outcomeOf(p.gate.host, status, p.retryAfter)
	return (outcome == hostlimit.TooManyRequests || outcome == hostlimit.Unavailable) && p.waitsForBan()
}
