package hostgate

import (
	"context"
	"errors"
	"net/http"
	"time"

	"godwit/internal/retry"
	"godwit/transfer/hostlimit"
)

// forbiddenPause is the least pause before a request is repeated after a 403. Two of them outlast a limit per second.
const forbiddenPause = 500 * time.Millisecond

var errMayBeThrottling = errors.New("the status 403 may be due to the load")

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

// RepeatForbidden calls send, and calls it again after a pause while it returns a 403 that may be due to the load.
// It also repeats a read that was refused as the probe of a ban, so that waiting for the ban uses up no retries.
// Such a request must have ended when send returns. A result with a nil pass is final.
func RepeatForbidden(ctx context.Context, access Access, send func() (_ *Pass, status int)) {
	var last *Pass
	repeats := -1
	policy := retry.Policy{
		Retries: retry.Forever, // mayRepeat sets the limit
		Backoff: func(int) time.Duration {
			return forbiddenPause + time.Duration((last.subject()>>repeats)%uint64(forbiddenPause))
		},
	}
	_ = retry.Do(ctx, policy, func() error { // the caller has the result
		if last != nil && !last.confirmGranted(access) {
			return nil
		}
		repeats++
		var status int
		last, status = send()
		for last.isRefusedProbe(access, status) {
			last, status = send()
		}
		if last != nil && last.mayRepeat(access, status, repeats) {
			return errMayBeThrottling
		}
		return nil
	})
}

// confirmGranted reports whether another request has succeeded, because repeating a wrong login may lock the
// account. Otherwise the 403 counts as upheld. It takes the lock.
func (p *Pass) confirmGranted(access Access) bool {
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	known := &p.login.permissions[access]
	if !known.granted {
		known.Upheld++
	}
	return known.granted
}

// mayRepeat records a status, and reports whether it is a 403 that is not final. It takes the lock.
func (p *Pass) mayRepeat(access Access, status, repeats int) bool {
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	known := &p.login.permissions[access]
	switch {
	case status < http.StatusBadRequest, status == http.StatusNotFound: // an upload looks for files that do not exist yet
		known.granted = true
		if repeats > 0 {
			known.Denials = hostlimit.Denials{Lifted: true}
		}
	case status != http.StatusForbidden, p.retryAfter > 0:
	case repeats == 0:
		return known.MayBeThrottling(max(p.beside, p.besideAtEnd), p.login.sent.Rate(time.Now()))
	case repeats < known.Repeats():
		return true
	default:
		known.Upheld++
	}
	return false
}
