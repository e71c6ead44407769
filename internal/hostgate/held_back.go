package hostgate

import (
	"slices"
	"time"
)

// IsHeldBack reports whether sending p's request again would only add load: the link is congested, a request rate
// applies, or the host has recently refused a request.
func (p *Pass) IsHeldBack() bool {
	if p == nil {
		return false
	}
	g := p.gate
	g.all.mu.Lock()
	defer g.all.mu.Unlock()
	now := time.Now()
	g.all.window.sample(g.all, now)
	hasRate := slices.ContainsFunc(p.limiters, func(l *limiter) bool { return l.RequestRate > 0 })
	wasRefused := p.login.learner.Throttled() || g.refusals.lastMinute(now) > 0
	return hasRate || wasRefused || (g.all.window != nil && g.window.Congested())
}
