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

// longBan is how long a ban must have lasted before the gate chooses its probes. A low rate limit also causes
// runs of refusals, but shorter ones.
const longBan = 5 * time.Second

// pausedUntil returns when the pause of its login lets a request begin.
func (p *Pass) pausedUntil() time.Time {
	l := p.login
	if l.pause.Lasted >= longBan && l.learner.WasRefused(p.subject()) {
		// A few broken files that always get 503 can begin a ban at a healthy host. If their retries were the
		// probes, every probe would fail and the good files would keep waiting. A request whose file was
		// refused before is therefore due slightly later, so that another request becomes the probe.
		return l.pause.Until().Add(time.Millisecond)
	}
	return l.pause.Until()
}

// waitsForBan reports whether the ban of the login is still short enough for the request to wait for its end;
// see [Call.MaxBanWait].
func (p *Pass) waitsForBan() bool {
	return p.login.pause.Lasted < cmp.Or(p.call.MaxBanWait, hostlimit.MaxBanWait(request.DefaultRetries))
}

// pauseError returns an error if a queued request must fail instead of waiting for the end of a pause.
func (p *Pass) pauseError(now time.Time) error {
	pause := &p.login.pause
	if !pause.Until().After(now) {
		return nil
	}
	// A move has checked that its source is unchanged and is about to remove it, but the host has asked for a
	// long pause. Somebody may replace the file during the pause, and the delayed request would then remove a
	// file that was never copied. The request fails instead, and the next attempt checks again.
	// TestFirstNamedTimeHoldsItsLogin shows this.
	staleCheck := (p.class == AfterCheck || p.check != nil) && pause.Until().Sub(p.arrived) > maxCheckAge
	named := max(pause.Named().Sub(now), 0)
	// Other requests always wait for a time that the host has named, but for a ban only up to a bound. A host
	// that never recovers gets one probe in up to 90 s. Without the bound, each attempt of each file would
	// wait for its own probe, and work with hundreds of files would take many hours to fail.
	// TestEndlessBanEndsJobsAfterRetryFor shows this.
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

// isRefusedProbe reports whether the request is a read that was refused as a probe, and may keep waiting for
// the end of the ban. It takes the lock.
func (p *Pass) isRefusedProbe(access Access, status int) bool {
	if p == nil || !p.isProbe || access != Reading {
		return false
	}
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	outcome := outcomeOf(p.gate.host, status, p.retryAfter)
	return (outcome == hostlimit.TooManyRequests || outcome == hostlimit.Unavailable) && p.waitsForBan()
}
