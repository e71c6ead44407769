package hostgate

import (
	"context"
	"errors"
	"net/http"
	"time"

	"godwit/internal/retry"
	"godwit/transfer/hostlimit"
)

// forbiddenPause is the minimum delay before retrying a request after a 403 response. Two such delays add up to one
// second, so a per-second rate limit will have reset by the second retry.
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

// BeforeGET returns the context for a HEAD request that the caller retries as a GET if it fails. A 403 response to such
// a request is not treated as a sign of overload, because a URL signed for GET rejects every HEAD. Otherwise a 403
// followed by a successful GET would look like throttling. See TestForbiddenHEADIsNoLoad.
func BeforeGET(ctx context.Context) context.Context {
	return withScope(ctx, func(s *scope) { s.beforeGET = true })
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
			// Derive the jitter from a hash of the requested resource, to spread out requests that were rejected at the
			// same time.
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
		// While a host is rejecting all requests, the gate sends the queued ones one at a time to probe it. Requeue a
		// rejected read instead of counting it as a failed attempt, or files would exhaust their retries during a ban
		// that lasts only a few minutes. See TestBanGetsSingleProbes.
		for last.isRefusedProbe(access, status) {
			last, status = send()
		}
		if last != nil && last.mayRepeat(access, status, repeats) {
			return errMayBeThrottling
		}
		return nil
	})
}

// confirmGranted decides whether a 403 response to p may be due to throttling, which is plausible only if the login has
// already succeeded with this kind of access. If it has not, confirmGranted records the 403 as a real denial and
// returns false. It acquires the lock.
func (p *Pass) confirmGranted(access Access) bool {
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	known := &p.login.permissions[access]
	if !known.granted {
		known.Upheld++
	}
	return known.granted
}

// mayRepeat records a response's status and reports whether it is a 403 that should be retried. repeats is the number
// of retries so far. It acquires the lock.
func (p *Pass) mayRepeat(access Access, status, repeats int) bool {
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	known := &p.login.permissions[access]
	switch {
	case status < http.StatusBadRequest, status == http.StatusNotFound:
		// Count a 404 as evidence that the credentials are accepted. An upload looks for files that do not exist yet,
		// so all its reads may return 404. Without this, a later 403 caused by throttling would look like a missing
		// permission, and the file would fail.
		known.granted = true
		if repeats > 0 {
			known.Denials = hostlimit.Denials{Lifted: true}
		}
	case status != http.StatusForbidden, p.retryAfter > 0, p.beforeGET:
		// Other errors are left to the caller. A 403 with Retry-After is treated like a 429 and pauses all requests
		// with the same login.
	case repeats == 0:
		return known.MayBeThrottling(max(p.connsAtStart, p.connsAtResponse), p.login.sent.Rate(time.Now()))
	case repeats < known.Repeats():
		return true
	default:
		known.Upheld++
	}
	return false
}
