package hostlimit

import (
	"slices"
	"time"

	"godwit/transfer/clock"
)

// While a host rejects all requests, the interval between probes doubles from firstProbeInterval up to
// maxProbeInterval. The maximum is long enough to wait out a host that restarts a one-minute ban on every request.
const (
	firstProbeInterval = 500 * time.Millisecond
	maxProbeInterval   = 90 * time.Second
)

// MaxBanWait returns how long a job with the given number of retries waits for a ban to end. It is roughly the longest
// time that those retries could take: 17 minutes for ten.
func MaxBanWait(retries int) time.Duration {
	const least, doubling, later = 3, 10, 5 * time.Minute
	return time.Second<<min(max(retries, least), doubling) + later*time.Duration(max(retries-doubling, 0))
}

// Pause blocks a login's requests to a host that sent a Retry-After time or that rejects all requests. The latter is
// called a ban. During a ban, single requests are sent as probes, as in a circuit breaker. The zero value blocks
// nothing.
type Pause struct {
	// Asked is the Retry-After time that the host sent to this node. told is the Retry-After time reported by another
	// node.
	Asked, told time.Time
	// Lasted is how long the ban has lasted so far, measured as the sum of the delays before the probes that were
	// rejected.
	Lasted time.Duration
	// Refusal is the outcome of the last rejected request.
	Refusal Outcome

	// refused holds hashes of the last few distinct resources in the current streak of rejections.
	refused [refusalsToLower]uint64
	// banned is when the ban began, or zero.
	banned, nextProbe time.Time
	// interval is the current delay between probes, and previous is its prior value.
	interval, previous time.Duration
	// hurried is set once a probe was allowed early because a connection was freed; see [Pause.Freed].
	hurried bool
}

// Named returns the latest Retry-After time sent by the host.
func (p *Pause) Named() time.Time { return clock.Later(p.Asked, p.told) }

// Until returns the time before which no request may begin.
func (p *Pause) Until() time.Time { return clock.Later(p.Named(), p.nextProbe) }

// IsBan reports whether a ban is in effect, so that only probes are sent.
func (p *Pause) IsBan() bool { return !p.banned.IsZero() }

// Sent records the start of a request.
func (p *Pause) Sent(now time.Time) {
	if p.IsBan() {
		p.previous = p.interval
		p.interval = min(2*p.interval, maxProbeInterval)
		p.nextProbe = now.Add(p.interval)
	}
}

// Freed records that a successful request has released its connection. The first call during a ban allows an immediate
// probe, because the host may only be limiting the number of connections.
func (p *Pause) Freed(now time.Time) {
	if p.IsBan() && !p.hurried {
		p.hurried = true
		p.nextProbe = now
		p.Lasted = 0
	}
}

// Observe records a response, or a warning from another node.
func (p *Pause) Observe(e Event) {
	switch e.Outcome {
	case Warned:
		p.told = clock.Later(p.told, e.Now.Add(e.RetryAfter))
		return
	case TooManyRequests, Unavailable:
		p.onRefused(e)
	case Served, Forbidden: // a plain 403 may be final, so it must not make every file wait for a probe
		if !e.Began.Before(p.banned) {
			*p = Pause{Asked: p.Asked, told: p.told}
		}
	}
	if e.RetryAfter > 0 {
		p.Asked = clock.Later(p.Asked, e.Now.Add(e.RetryAfter))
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
