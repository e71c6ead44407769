package hostgate

import (
	"context"
	"net/http"
	"time"

	"godwit/internal/retry"
	"godwit/transfer/hostlimit"
)

// forbiddenPause is the least pause before a request is repeated after a 403. Two of them outlast a limit per second.
const forbiddenPause = 500 * time.Millisecond

// AwaitRepeat reports whether to send a request again, because its status is a 403 that may be due to the load. For
// such a status the request leaves the gate and pauses. The argument repeats counts the repetitions so far.
func (p *Pass) AwaitRepeat(ctx context.Context, status, repeats int) bool {
	if p == nil || !p.mayRepeat(status, repeats) {
		return false
	}
	p.Leave()
	spread := time.Duration((p.subject() >> repeats) % uint64(forbiddenPause))
	if retry.Sleep(ctx, forbiddenPause+spread) != nil {
		return false
	}
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	if !p.login.accepted { // repeating a wrong login may lock the account
		p.login.denials.Upheld++
	}
	return p.login.accepted
}

// mayRepeat records a status, and reports whether it is a 403 that is not final. It takes the lock.
func (p *Pass) mayRepeat(status, repeats int) bool {
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	l := p.login
	switch {
	case status < http.StatusBadRequest:
		l.accepted = true
		if repeats > 0 {
			l.denials = hostlimit.Denials{Lifted: true}
		}
	case status != http.StatusForbidden:
	case repeats == 0:
		return l.denials.MayBeThrottling(max(p.beside, p.besideAtEnd), l.sent.Rate(time.Now()))
	case repeats < l.denials.Repeats():
		return true
	default:
		l.denials.Upheld++
	}
	return false
}
