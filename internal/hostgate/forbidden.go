package hostgate

import (
	"context"
	"errors"
	"net/http"
	"time"

	"godwit/internal/retry"
	"godwit/transfer/hostlimit"
)

// forbiddenPause is the minimum delay before retrying a request after a 403. Two delays add up to a second, so the
// second retry comes after a per-second rate limit has reset.
const forbiddenPause = 500 * time.Millisecond

var errMayBeThrottling = errors.New("status 403 may be caused by rate limiting")

// Access distinguishes reads from writes. A login may be authorized for only one of them.
type Access int

// Access values.
const (
	Reading Access = iota
	Writing
	accesses
)

// permission tracks how the host has responded to a login for one kind of access.
type permission struct {
	hostlimit.Denials
	// granted is set after the first successful request.
	granted bool
}

type beforeGETKey struct{}

// BeforeGET returns the context for a HEAD request whose caller falls back to GET. A 403 to such a request does not
// indicate overload, because a URL signed for GET rejects every HEAD. If the 403 counted, the successful GET would make
// it look like throttling. See TestForbiddenHEADIsNoLoad.
func BeforeGET(ctx context.Context) context.Context {
	return context.WithValue(ctx, beforeGETKey{}, true)
}

// RepeatForbidden calls send, and retries it after a delay while it returns a 403 that may be caused by throttling.
// Some servers respond with 403 instead of 429 when they get too many requests. It also retries a read that was
// rejected as a probe during a ban.
//
// A retryable request must have left the gate when send returns. If send returns a nil pass, its result is final.
func RepeatForbidden(ctx context.Context, access Access, send func() (_ *Pass, status int)) {
	var last *Pass
	repeats := -1
	policy := retry.Policy{
		Retries: retry.Forever, // mayRepeat sets the limit
		Backoff: func(int) time.Duration {
			// Use the subject's hash as jitter to spread out requests that were rejected together.
			return forbiddenPause + time.Duration((last.subject()>>repeats)%uint64(forbiddenPause))
		},
	}
	_ = retry.Do(ctx, policy, func() error { // send passes the result to the caller
		if last != nil && !last.confirmGranted(access) {
			// With a wrong password, many parallel requests all get 403, which looks like throttling. Retrying them
			// would multiply the failed logins and might lock the account, so retry only if another request with this
			// login has succeeded. See "wrong login" in TestForbiddenUnderLoadIsRepeated.
			return nil
		}
		repeats++
		var status int
		last, status = send()
		// During a ban, the gate sends queued requests one at a time as probes. Requeue a rejected read instead of
		// counting it as a failed attempt, or files would exhaust their retries during a ban that lasts only a few
		// minutes. See TestBanGetsSingleProbes.
		for last.isRefusedProbe(access, status) {
			last, status = send()
		}
		if last != nil && last.mayRepeat(access, status, repeats) {
			return errMayBeThrottling
		}
		return nil
	})
}

// confirmGranted reports whether the login has had a successful request with this kind of access. If not, it records
// p's 403 as final. It takes the lock.
func (p *Pass) confirmGranted(access Access) bool {
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	known := &p.login.permissions[access]
	if !known.granted {
		known.Upheld++
	}
	return known.granted
}

// mayRepeat records a response's status and reports whether it is a retryable 403. repeats is the number of retries so
// far. It takes the lock.
func (p *Pass) mayRepeat(access Access, status, repeats int) bool {
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	known := &p.login.permissions[access]
	switch {
	case status < http.StatusBadRequest, status == http.StatusNotFound:
		// A 404 also shows that the login is accepted. An upload checks for files that do not exist yet, so all its
		// reads may get 404. If these did not count, a later throttling 403 would look like a missing permission, and
		// the file would fail.
		known.granted = true
		if repeats > 0 {
			known.Denials = hostlimit.Denials{Lifted: true}
		}
	case status != http.StatusForbidden, p.retryAfter > 0, p.beforeGET:
		// The caller handles other errors. A 403 with Retry-After pauses the login as a 429 does.
	case repeats == 0:
		return known.MayBeThrottling(max(p.connsAtStart, p.connsAtResponse), p.login.sent.Rate(time.Now()))
	case repeats < known.Repeats():
		return true
	default:
		known.Upheld++
	}
	return false
}
