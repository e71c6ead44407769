package hostlimit

import (
	"math"
	"slices"
	"time"
)

const (
	// Initial connection limits. The limit grows by one with each successful response.
	firstServerConnections = 8
	firstBucketConnections = BucketConnections

	// Limits are lowered once requests for refusalsToLower different resources have been rejected and rejections make
	// up more than toleratedShare of recent responses. This keeps a broken file or an occasional failure from slowing
	// down other requests.
	refusalsToLower = 3
	toleratedShare  = 0.1
	// burstRate is the rate of successful requests per second at or above which a 403 may be rate limiting.
	burstRate = 5

	// decrease is the factor by which limits are lowered. They then recover by growthPerSecond each second, but by at
	// most growthPerRequest per request, which keeps rejections rare on hosts with very low limits.
	decrease         = 0.75
	growthPerSecond  = 0.05
	growthPerRequest = 0.007
	// connectionGrowth is how much the connection limit grows with each round of requests that uses all allowed
	// connections.
	connectionGrowth = 0.05
	// cautiousRate is the minimum request rate while rejections might be caused by broken files or an outage rather
	// than by load. leastRate is the absolute minimum.
	cautiousRate = 5
	leastRate    = 0.2

	// stuckInterval is how often a connection is added while long requests occupy all existing ones.
	stuckInterval = 5 * time.Second
	// After a server rejects a connection, an additional connection is tried again after firstHold. The delay grows
	// exponentially up to maxHold.
	firstHold = 10 * time.Second
	maxHold   = 10 * time.Minute
)

// Memory is how long lowered limits stay in effect after the last rejection.
const Memory = time.Minute

// Outcome is the kind of an [Event].
type Outcome int

const (
	// Served is any response other than a rejection.
	Served Outcome = iota
	// TooManyRequests is status 429, or a 403 that specifies when to retry.
	TooManyRequests
	// Unavailable is status 503, which may also be caused by a single file or an outage.
	Unavailable
	// Forbidden is status 403, which some servers use for rate limiting.
	Forbidden
	// TooManyConnections indicates that a connection or session was rejected while others were open.
	TooManyConnections
	// Stuck indicates that all allowed connections have been busy for a while and requests are waiting.
	Stuck
	// Warned indicates that the host rejected requests from another node in the cluster.
	Warned
	// Down indicates that the host accepts no connection at all, so those that it rejected earlier showed no limit.
	Down
)

// Event is a node's observation about a host.
type Event struct {
	Outcome Outcome
	// Began is when the request was sent.
	Began, Now time.Time
	// Subject is a nonzero hash of the requested resource.
	Subject uint64
	// InUse is the number of requests in progress, including this one.
	InUse int
	// RetryAfter is how long the host asked all requests to wait.
	RetryAfter time.Duration
	// Limits holds the other node's limits in a Warned event.
	Limits Limits
}

// Learner adaptively estimates the limits that a host imposes on one login from one node.
type Learner struct {
	// Lowered is when a rejection last lowered the limits.
	Lowered time.Time

	connections float64
	// rate is the request rate limit, or 0 if no limit has been imposed. It grows quickly up to threshold and slowly
	// after that.
	rate, threshold float64
	// throttles is set once the host is known to reject requests because of load.
	throttles bool
	// progressed is set if a request was served since the limits were lowered.
	progressed bool
	// alarmed is the time of the last rejection that counted toward lowering the limits. widened is the last time a
	// Stuck event raised the connection limit.
	alarmed, widened time.Time

	served, refused Meter
	cuts            cutCheck
	// pending holds hashes of the resources that were rejected since the limits were last lowered.
	pending [refusalsToLower]uint64
	earlier refusedFiles

	// ceiling is the maximum number of connections that the server is known to accept, or 0 if no limit is known. A
	// higher number is not tried until heldUntil.
	ceiling   int
	hold      time.Duration
	heldUntil time.Time
}

// NewLearner returns the initial state for a host.
func NewLearner(host Key) Learner {
	if host.IsBucket() {
		return Learner{connections: firstBucketConnections}
	}
	return Learner{connections: firstServerConnections}
}

// Limits returns the current limits. A rate of 0 means unlimited.
func (l *Learner) Limits() Limits {
	own := Limits{Connections: l.Requests(), RequestRate: l.rate}
	return own.Lower(Limits{Connections: l.ceiling})
}

// Requests returns the limit on concurrent requests, regardless of how many connections the host accepts.
func (l *Learner) Requests() int { return int(math.Ceil(l.connections)) }

// HasCeiling reports whether the host is known to limit the number of connections.
func (l *Learner) HasCeiling() bool { return l.ceiling > 0 }

// Throttled reports whether rejections have lowered the limits.
func (l *Learner) Throttled() bool { return l.rate > 0 || l.HasCeiling() }

// IsRefusal reports whether an outcome is known or likely to be caused by load.
func (l *Learner) IsRefusal(o Outcome) bool {
	switch o {
	case TooManyRequests, Unavailable, TooManyConnections:
		return true
	}
	return o == Forbidden && l.throttles
}

// Learn returns the state after an event.
func Learn(l Learner, e Event) Learner {
	l.forget(e.Now)
	switch e.Outcome {
	case Served:
		l.onServed(e)
	case TooManyRequests, Unavailable, Forbidden:
		l.onRefused(e)
	case TooManyConnections:
		l.onTooManyConnections(e)
	case Stuck:
		l.onStuck(e.Now)
	case Warned:
		l.onWarned(e)
	case Down:
		l.ceiling = 0
		l.hold = 0
	}
	l.connections = min(max(l.connections, 1), MaxConnections)
	return l
}

// forget resets the state once the last rejection is older than Memory. A very low rate is kept until it recovers.
func (l *Learner) forget(now time.Time) {
	if now.Sub(l.alarmed) < Memory {
		return
	}
	clear(l.pending[:])
	if l.rate == 0 || l.rate >= cautiousRate {
		l.rate = 0
		l.throttles = false
		l.cuts = cutCheck{shared: l.cuts.shared}
	}
}

func (l *Learner) onServed(e Event) {
	l.served = l.served.Add(e.Now)
	if l.earlier.remove(e.Subject) {
		l.throttles = true // the file was not the cause
	}
	if !e.Began.After(l.Lowered) {
		return
	}
	l.progressed = true
	l.cuts.add(e.Outcome)
	l.raiseCeiling(e.Now)
	switch {
	case l.rate == 0:
		l.connections++
	case l.rate < l.threshold:
		l.setRate(min(l.rate+1, l.threshold))
	default:
		growth := min(growthPerSecond/l.served.Rate(e.Now), growthPerRequest)
		l.setRate(l.rate * (1 + growth))
		if float64(e.InUse) >= l.connections {
			l.connections += connectionGrowth / l.connections
		}
	}
}

// setRate sets the request rate and scales the connection limit by the same factor.
func (l *Learner) setRate(rate float64) {
	l.connections *= rate / l.rate
	l.rate = min(rate, maxRequestRate)
}

// WasRefused reports whether the last request for subject is known to have been rejected.
func (l *Learner) WasRefused(subject uint64) bool { return l.earlier.contains(subject) }

// isBrokenFile reports whether e is a repeated 429 or 503 for the same file on a host where retries rarely succeed.
// Such a rejection says nothing about the host's load.
func (l *Learner) isBrokenFile(e Event) bool {
	return e.Outcome != Forbidden && l.earlier.failedRetries >= 0 && l.WasRefused(e.Subject)
}

// hasBrokenFiles reports whether the host serves some requests but consistently rejects the same files.
func (l *Learner) hasBrokenFiles(now time.Time) bool {
	return l.earlier.failedRetries >= servedRetryWeight && l.served.Rate(now) >= 1
}

// MayBeginBan reports whether a rejection suggests that the host has started rejecting all requests. It returns false
// if broken files explain the rejection, because retries of those files would then be used as probes and would block
// the other files.
func (l *Learner) MayBeginBan(e Event) bool { return !l.isBrokenFile(e) && !l.hasBrokenFiles(e.Now) }

func (l *Learner) onRefused(e Event) {
	counts := l.counts(e)
	l.earlier.add(e.Subject)
	if !counts {
		return
	}
	l.alarmed = e.Now
	l.throttles = l.throttles || e.Outcome == TooManyRequests
	l.refused = l.refused.Add(e.Now)
	l.cuts.add(e.Outcome)
	copy(l.pending[1:], l.pending[:])
	l.pending[0] = e.Subject

	refused := l.refused.Rate(e.Now)
	share := refused / (refused + l.served.Rate(e.Now))
	if share > toleratedShare && !l.cuts.tolerates() && !slices.Contains(l.pending[:], 0) {
		l.lower(e)
	}
}

// counts reports whether the rejection e should count toward lowering the limits. It does not if the request was sent
// before they were last lowered, or if its file was already counted or appears to be broken.
func (l *Learner) counts(e Event) bool {
	if !e.Began.After(l.Lowered) || slices.Contains(l.pending[:], e.Subject) || l.isBrokenFile(e) {
		return false
	}
	served := l.served.Rate(e.Now)
	firstInBurst := l.rate == 0 && served >= burstRate
	lockedOut := l.rate > 0 && served < 1 && l.WasRefused(e.Subject)
	return l.IsRefusal(e.Outcome) || firstInBurst || lockedOut
}

func (l *Learner) lower(e Event) {
	served := l.served.Rate(e.Now)
	switch {
	case l.cuts.shouldUndo(e, l.rate, l.progressed && l.hasBrokenFiles(e.Now)):
		l.rate = 0
		l.connections = max(l.connections, firstServerConnections)
	case l.rate == 0:
		// The rate was not limited until now. An initial burst says little about the sustained rate that the host
		// allows, so let the rate grow back quickly.
		l.rate = max(decrease*served, cautiousRate)
		l.threshold = maxRequestRate
		l.connections = min(l.connections, float64(e.InUse)) * decrease
	case !l.progressed:
		// No request has succeeded since the last reduction, so the host is down or a quota is exhausted. The rate will
		// recover quickly once the [Pause] ends.
		l.setRate(max(l.rate/2, min(l.rate, cautiousRate)))
	default:
		used := min(l.rate, max(2*served, cautiousRate))
		l.setRate(max(decrease*used, l.floor()))
		l.threshold = l.rate
		l.connections = min(l.connections, float64(2*e.InUse))
	}
	l.Lowered = e.Now
	l.progressed = false
	clear(l.pending[:])
}

func (l *Learner) floor() float64 {
	if l.throttles {
		return leastRate
	}
	return min(l.rate, cautiousRate)
}

func (l *Learner) onTooManyConnections(e Event) {
	accepted := e.InUse - 1
	withinCeiling := l.ceiling <= 0 || accepted < l.ceiling
	if accepted < 1 || !withinCeiling {
		return
	}
	if l.progressed || l.hold == 0 {
		l.hold = min(max(2*l.hold, firstHold), maxHold)
	}
	l.ceiling = accepted
	l.heldUntil = e.Now.Add(l.hold)
	l.Lowered = e.Now
	l.progressed = false
}

// raiseCeiling raises the learned connection limit by one per second once its hold period has expired.
func (l *Learner) raiseCeiling(now time.Time) {
	switch {
	case l.ceiling == 0, now.Before(l.heldUntil):
	case now.Sub(l.Lowered) > l.hold+Memory:
		l.ceiling = 0
		l.hold = 0
	default:
		l.ceiling++
		l.heldUntil = now.Add(time.Second)
	}
}

func (l *Learner) onStuck(now time.Time) {
	l.raiseCeiling(now)
	switch {
	case l.rate == 0:
		l.connections *= 2
	case now.Sub(l.alarmed) >= stuckInterval && now.Sub(l.widened) >= stuckInterval:
		l.connections++
		l.widened = now
	}
}

// onWarned adopts the limits that another node learned, so that this node does not have to be rejected first. If this
// node already has a rate limit, it keeps it; otherwise a single overload would lower the limits several times.
func (l *Learner) onWarned(e Event) {
	l.cuts.shared = e.Now
	if l.rate > 0 || e.Limits.RequestRate == 0 {
		return
	}
	l.rate = e.Limits.RequestRate
	l.threshold = maxRequestRate
	l.connections = min(l.connections, float64(e.Limits.Connections))
	l.alarmed = e.Now
}
