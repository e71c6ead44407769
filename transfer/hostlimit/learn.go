package hostlimit

import (
	"math"
	"slices"
	"time"
)

const (
	// The connections of the first requests. Each response that is served adds one.
	firstServerConnections = 8
	firstBucketConnections = BucketConnections

	// Limits are lowered when refusalsToLower different requests were refused, and refusals are more than
	// toleratedShare of the recent responses. So neither a broken file nor a rare failure slows the rest.
	refusalsToLower = 3
	toleratedShare  = 0.1
	// burstRate is the rate of served requests, per second, from which a 403 may be due to that rate.
	burstRate = 5

	// decrease is the factor that lowers limits. They recover by growthPerSecond, but by no more than
	// growthPerRequest, which keeps refusals rare at a host that allows very few requests.
	decrease         = 0.75
	growthPerSecond  = 0.05
	growthPerRequest = 0.007
	// connectionGrowth is added for each round of requests that uses all connections.
	connectionGrowth = 0.05
	// The rate stays above cautiousRate while refusals may be due to broken files or an outage, and
	// always above leastRate.
	cautiousRate = 5
	leastRate    = 0.2

	// stuckInterval is the time between the connections that are added while long requests hold all others.
	stuckInterval = 5 * time.Second
	// A limit on connections that a server has shown is first tested after firstHold, then ever more rarely.
	firstHold = 10 * time.Second
	maxHold   = 10 * time.Minute
)

// Memory is how long lowered limits last after the last refusal.
const Memory = time.Minute

// Outcome is the kind of an [Event].
type Outcome int

const (
	// Served is any response that is no refusal.
	Served Outcome = iota
	// TooManyRequests is the status 429, or 403 with a time to come back.
	TooManyRequests
	// Unavailable is the status 503, which may also be due to one file or to an outage.
	Unavailable
	// Forbidden is the status 403, with which some servers enforce a rate.
	Forbidden
	// TooManyConnections is a connection or a session that was refused beside others.
	TooManyConnections
	// Stuck means that all allowed connections have been in use for a while, and requests wait.
	Stuck
	// Warned means that another node was refused.
	Warned
)

// Event is something that a node observes about a host.
type Event struct {
	Outcome Outcome
	// Began is when the request was sent.
	Began, Now time.Time
	// Subject is a hash of what was requested, and never 0.
	Subject uint64
	// InUse is the number of requests in progress, including this one.
	InUse int
	// RetryAfter is how long the host has asked all requests to wait.
	RetryAfter time.Duration
	// Limits are those of the node that has Warned.
	Limits Limits
}

// Learner finds the limits that a host sets for one login on one node.
type Learner struct {
	// Lowered is when a refusal last lowered the limits.
	Lowered time.Time

	connections float64
	// rate is 0 unless it was lowered. It grows quickly up to threshold, and slowly beyond.
	rate, threshold float64
	// throttles is set once refusals are known to be due to the load.
	throttles bool
	// progressed is set if a request was served since the limits were lowered.
	progressed bool
	// alarmed is the time of the last refusal that has counted, and widened that of the last Stuck that has.
	alarmed, widened time.Time

	served, refused Meter
	cuts            cutCheck
	// pending has the subjects that were refused since the limits were lowered.
	pending [refusalsToLower]uint64
	earlier refusedFiles

	// ceiling is the number of connections that the server has accepted, or 0. It is raised at heldUntil.
	ceiling   int
	hold      time.Duration
	heldUntil time.Time
}

// NewLearner returns the state for a host of which nothing is known.
func NewLearner(host Key) Learner {
	if host.IsBucket() {
		return Learner{connections: firstBucketConnections}
	}
	return Learner{connections: firstServerConnections}
}

// Limits returns what may be sent now. The rate is 0 if it has no limit.
func (l *Learner) Limits() Limits {
	own := Limits{Connections: int(math.Ceil(l.connections)), RequestRate: l.rate}
	return own.Lower(Limits{Connections: l.ceiling})
}

// Throttled reports whether the limits are due to refusals.
func (l *Learner) Throttled() bool { return l.rate > 0 || l.ceiling > 0 }

// IsRefusal reports whether an outcome is known to be due to the load, or usually is.
func (l *Learner) IsRefusal(o Outcome) bool {
	return o == TooManyRequests || o == Unavailable || o == TooManyConnections || (o == Forbidden && l.throttles)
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
	}
	l.connections = min(max(l.connections, 1), MaxConnections)
	return l
}

// forget ends the effect of old refusals. A very low rate lasts until it has recovered.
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

// setRate changes the rate, and the connections in proportion.
func (l *Learner) setRate(rate float64) {
	l.connections *= rate / l.rate
	l.rate = min(rate, maxRequestRate)
}

// WasRefused reports whether the last request for a subject is remembered as refused.
func (l *Learner) WasRefused(subject uint64) bool { return l.earlier.contains(subject) }

// isBrokenFile reports whether e is another 429 or 503 for the same file, at a host that has served hardly any retry.
// Such a refusal says nothing about the load of the host.
func (l *Learner) isBrokenFile(e Event) bool {
	return e.Outcome != Forbidden && l.earlier.failedRetries >= 0 && l.WasRefused(e.Subject)
}

// hasBrokenFiles reports whether the host serves requests, but keeps refusing the files that it has refused once.
func (l *Learner) hasBrokenFiles(now time.Time) bool {
	return l.earlier.failedRetries >= servedRetryWeight && l.served.Rate(now) >= 1
}

// MayBeginBan reports whether a refusal counts toward a new ban. It does not if broken files explain it, because their
// retries would also be the probes of the ban, and the good files would wait.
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

// counts reports whether a refusal says something new about the current limits.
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
		// A burst says little about the rate that is allowed, so the search for it goes on quickly.
		l.rate = max(decrease*served, cautiousRate)
		l.threshold = maxRequestRate
		l.connections = min(l.connections, float64(e.InUse)) * decrease
	case !l.progressed:
		// The host is down, or a quota is used up. Once the [Pause] is over, the rate returns quickly from here.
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
	if accepted < 1 || (l.ceiling > 0 && accepted >= l.ceiling) {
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

// raiseCeiling tries one more connection each second, once the ceiling has been held for long enough.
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

// onWarned spares a node its own first refusals. One that has limits keeps them, because the nodes would
// otherwise lower them several times for one overload.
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
