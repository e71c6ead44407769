package hostgate

import (
	"context"
	"errors"
	"net/http"
	"time"

	"godwit/internal/retry"
	"godwit/transfer/hostlimit"
)

// forbiddenPause is the minimum delay before a request is repeated after a 403. Two such delays last a
// second, so that the second repetition comes after a limit per second has been reset.
const forbiddenPause = 500 * time.Millisecond

var errMayBeThrottling = errors.New("status 403 may be caused by rate limiting")

// Access says whether a request reads or writes. A login may be allowed to do only one of them.
type Access int

// The kinds of access.
const (
	Reading Access = iota
	Writing
	accesses
)

// permission is what a login has found out about one kind of access.
type permission struct {
	hostlimit.Denials
	// granted is set once a request has succeeded.
	granted bool
}

type beforeGETKey struct{}

// BeforeGET returns the context for a HEAD request whose caller sends GET if it fails. A 403 to such a request is no
// sign of load, because a URL that is signed for GET refuses every HEAD. If that 403 counted, the success of the GET
// would make it look like throttling. TestForbiddenHEADIsNoLoad shows this.
func BeforeGET(ctx context.Context) context.Context {
	return context.WithValue(ctx, beforeGETKey{}, true)
}

// RepeatForbidden calls send, and calls it again after a delay while it returns a 403 that may be due to the
// load. Some servers respond with 403 instead of 429 when they get too many requests. RepeatForbidden also
// repeats a read that was refused as a probe during a ban.
//
// A request that may be repeated must have left the gate when send returns. If send returns a nil pass, its
// result is final.
func RepeatForbidden(ctx context.Context, access Access, send func() (_ *Pass, status int)) {
	var last *Pass
	repeats := -1
	policy := retry.Policy{
		Retries: retry.Forever, // mayRepeat sets the limit
		Backoff: func(int) time.Duration {
			// The hash of the subject is the jitter, so that requests that were refused together spread out.
			return forbiddenPause + time.Duration((last.subject()>>repeats)%uint64(forbiddenPause))
		},
	}
	_ = retry.Do(ctx, policy, func() error { // send passes the result to the caller
		if last != nil && !last.confirmGranted(access) {
			// With a wrong password, many parallel requests all get 403, which looks like throttling.
			// Repeating each of them would multiply the failed logins, and the server might lock the account.
			// A request is therefore repeated only if another request of its login has succeeded by now. The
			// case "wrong login" of TestForbiddenUnderLoadIsRepeated shows this.
			return nil
		}
		repeats++
		var status int
		last, status = send()
		// During a ban, the gate sends one waiting request after another as a probe. If a refused probe
		// counted as a failed attempt, files would use up their retries and fail although the ban ends a few
		// minutes later. The read is queued again instead. TestBanGetsSingleProbes shows this.
		for last.isRefusedProbe(access, status) {
			last, status = send()
		}
		if last != nil && last.mayRepeat(access, status, repeats) {
			return errMayBeThrottling
		}
		return nil
	})
}

// confirmGranted reports whether any request of the login with this kind of access has succeeded. If none
// has, it counts the 403 of p as final. It takes the lock.
func (p *Pass) confirmGranted(access Access) bool {
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	known := &p.login.permissions[access]
	if !known.granted {
		known.Upheld++
	}
	return known.granted
}

// mayRepeat records the status of a response, and reports whether it is a 403 after which the request should
// be repeated. repeats is how often the request has been repeated so far. It takes the lock.
func (p *Pass) mayRepeat(access Access, status, repeats int) bool {
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	known := &p.login.permissions[access]
	switch {
	case status < http.StatusBadRequest, status == http.StatusNotFound:
		// A 404 also shows that the login is accepted. An upload looks for files that do not exist yet, so all
		// its reads can get 404. If those did not count, a later 403 that means "slow down" would look like a
		// missing permission, and the file would fail.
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
