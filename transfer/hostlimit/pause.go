package hostlimit

import (
	"slices"
	"time"
)

// The time between the probes of a ban doubles from firstProbeInterval to maxProbeInterval, which outlasts a ban
// that each request prolongs by a minute.
const (
	firstProbeInterval = 500 * time.Millisecond
	maxProbeInterval   = 90 * time.Second
)

// MaxBanWait returns how long work with so many retries waits for the end of a ban. It is about the longest time
// that those retries could take: 17 minutes for ten.
func MaxBanWait(retries int) time.Duration {
	const least, doubling, later = 3, 10, 5 * time.Minute
	return time.Second<<min(max(retries, least), doubling) + later*time.Duration(max(retries-doubling, 0))
}

// Pause keeps the requests of a login from a host that has named a time, or that refuses all of them. The latter
// is called a ban. During a ban, single requests are sent as probes. The zero value holds no request.
type Pause struct {
	// Asked is the time that the host has named to this node, and told the one that it has named to another node.
	Asked, told time.Time
	// Lasted is the sum of the intervals before the probes that were refused.
	Lasted time.Duration
	// Refusal is the outcome of the last request that was refused.
	Refusal Outcome

	// refused has the last different subjects that were refused in a row.
	refused [refusalsToLower]uint64
	// banned is when the ban began, or zero.
	banned, nextProbe time.Time
	// interval follows the last probe, and previous came before it.
	interval, previous time.Duration
	// hurried is set once a probe was brought forward.
	hurried bool
}

// Named returns the latest time that the host has named.
func (p *Pause) Named() time.Time { return later(p.Asked, p.told) }

// Until returns the time before which no request may begin.
func (p *Pause) Until() time.Time { return later(p.Named(), p.nextProbe) }

// IsBan reports whether only probes are sent.
func (p *Pause) IsBan() bool { return !p.banned.IsZero() }

// Sent records that a request begins.
func (p *Pause) Sent(now time.Time) {
	if p.IsBan() {
		p.previous = p.interval
		p.interval = min(2*p.interval, maxProbeInterval)
		p.nextProbe = now.Add(p.interval)
	}
}

// Freed records the end of a request that was served. A host that only limits connections has room now, so the first
// such end in a ban allows a probe at once.
func (p *Pause) Freed(now time.Time) {
	if p.IsBan() && !p.hurried {
		p.hurried = true
		p.nextProbe = now
		p.Lasted = 0
	}
}

// Observe records a response or a warning.
func (p *Pause) Observe(e Event) {
	switch e.Outcome {
	case Warned:
		p.told = later(p.told, e.Now.Add(e.RetryAfter))
		return
	case TooManyRequests, Unavailable:
		p.onRefused(e)
	case Served, Forbidden: // a bare 403 may be final, and must not keep each file waiting for a probe
		if !e.Began.Before(p.banned) {
			*p = Pause{Asked: p.Asked, told: p.told}
		}
	}
	if e.RetryAfter > 0 {
		p.Asked = later(p.Asked, e.Now.Add(e.RetryAfter))
	}
}

func (p *Pause) onRefused(e Event) {
	p.Refusal = e.Outcome
	if p.IsBan() {
		p.Lasted += p.previous
		p.previous = 0
		return
	}
	if !slices.Contains(p.refused[:], e.Subject) {
		copy(p.refused[1:], p.refused[:])
		p.refused[0] = e.Subject
	}
	if !slices.Contains(p.refused[:], 0) {
		p.banned = e.Now
		p.interval = firstProbeInterval
		p.nextProbe = e.Now.Add(p.interval)
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
