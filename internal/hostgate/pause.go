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

// maxPauseAfterCheck is how long a pause may hold a request of [AfterCheck].
const maxPauseAfterCheck = 10 * time.Second

// longBan is longer than the gaps that a low rate limit causes.
const longBan = 5 * time.Second

// pausedUntil returns when the pause of its login lets a request begin. In a long ban, a request that was refused
// before lets the others probe first, because a few broken files could otherwise keep up a ban.
func (p *Pass) pausedUntil() time.Time {
	l := p.login
	if l.pause.Lasted >= longBan && l.learner.WasRefused(p.subject()) {
		return l.pause.Until().Add(time.Millisecond)
	}
	return l.pause.Until()
}

// isPatient reports whether the work of a request still waits for the end of a ban. Without that bound, each attempt
// of each file would wait for its own probe at a host that never recovers.
func (p *Pass) isPatient() bool {
	return p.login.pause.Lasted < cmp.Or(p.call.Patience, hostlimit.Patience(request.DefaultRetries))
}

// pauseError returns an error if a queued request must fail instead of waiting for the end of a pause.
func (p *Pass) pauseError(now time.Time) error {
	pause := &p.login.pause
	if !pause.Until().After(now) {
		return nil
	}
	// The file may be replaced during the pause, and the request would then destroy the new one.
	staleCheck := p.afterCheck && pause.Until().Sub(p.arrived) > maxPauseAfterCheck
	named := max(pause.Named().Sub(now), 0)
	if !staleCheck && (named > 0 || p.isPatient()) {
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
		Message:    fmt.Sprintf("the request was not sent, because the server refuses all requests (%d %s)", status, http.StatusText(status)),
	}
}

// isRefusedProbe reports whether a read should wait for a later probe. It takes the lock.
func (p *Pass) isRefusedProbe(access Access, status int) bool {
	if p == nil || !p.probes || access != Reading {
		return false
	}
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	outcome := outcomeOf(p.gate.host, status, p.retryAfter)
	return (outcome == hostlimit.TooManyRequests || outcome == hostlimit.Unavailable) && p.isPatient()
}
