package admission

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

const (
	// failureThreshold is the number of consecutive failures that open a circuit breaker. It is high enough that the retries of a
	// single download cannot reach it.
	failureThreshold = 12
	// abandonAfter is how long a host may be unresponsive before its jobs fail, unless they retry indefinitely.
	abandonAfter = 10 * time.Minute
	// abandonUnknownAfter is the shorter timeout for a host that has never responded.
	abandonUnknownAfter = 210 * time.Second
	minResponses        = 5 // responses from other hosts needed to conclude that the local network works
	// forgetAfter is how long failures are remembered for a host that is no longer in use. It is short so that the next
	// CLI command starts with a clean slate.
	forgetAfter = 4 * time.Second
	// responseLag is the maximum delay between receiving a response and reporting it to the scheduler.
	responseLag = 500 * time.Millisecond
)

// breakerState is the state of a circuit breaker. The package comment shows the transitions.
type breakerState int

const (
	breakerClosed breakerState = iota
	breakerOpen
	breakerAbandoned
)

// breakerKey identifies a breaker. It includes the namespace because each has its own proxies and trusted CAs.
type breakerKey struct {
	namespace, host string
	longRetry       bool
}

// breaker is the circuit breaker for one host. It is created on the first failure and removed on the next success.
type breaker struct {
	breakerKey
	state    breakerState
	failures int            // number of consecutive failures
	since    time.Time      // time of the first failure
	err      *errcode.Error // most recent error
	// lastProbe is when the last probe started, or when the breaker opened.
	lastProbe time.Time
	// unresponsiveSince is when the host stopped responding, or zero. It is set only if the local network appeared to
	// be working, so that the host is not blamed for a local outage.
	unresponsiveSince time.Time
	// keepUntil is when the breaker expires if its host has no jobs.
	keepUntil time.Time
}

// breakers holds the circuit breakers of all failing hosts.
type breakers struct {
	byKey map[breakerKey]*breaker
	// lastFailure maps a job ID to the host that failed its last attempt, which may be a redirect target.
	lastFailure map[string]hostFailure
	wakeups     map[breakerKey]bool // breakers that stopped delaying jobs; true if the jobs should also skip their backoff
	swept       time.Time
	// abandonsHosts is set if jobs should eventually fail, rather than keep retrying, when their host stays
	// unresponsive.
	abandonsHosts bool
	hasResponded  map[string]bool
	responses     int
	lastResponse  time.Time // when any host last responded
	lastOutage    time.Time // when a failure last suggested that the local network is down
}

type hostFailure struct {
	key         breakerKey
	abandonable bool
}

func newBreakers() *breakers {
	return &breakers{
		byKey:        map[breakerKey]*breaker{},
		lastFailure:  map[string]hostFailure{},
		wakeups:      map[breakerKey]bool{},
		hasResponded: map[string]bool{},
	}
}

// open opens the breaker, so that only probes are sent to the host.
func (b *breaker) open(now time.Time) {
	b.state = breakerOpen
	b.lastProbe = now
}

// abandon gives up on the host, so that its downloads fail instead of retrying.
func (bs *breakers) abandon(b *breaker) {
	if b.state != breakerAbandoned {
		b.state = breakerAbandoned
		bs.wakeups[b.breakerKey] = true
	}
}

// close removes a host's circuit breaker.
func (bs *breakers) close(key breakerKey, now time.Time) {
	if b := bs.byKey[key]; b != nil && b.state != breakerClosed {
		// Retry the host's jobs immediately only after a long outage. After a short one, the failures may have been
		// caused by broken URLs, which should wait out their backoff rather than all be retried at once.
		bs.wakeups[key] = now.Sub(b.since) >= errcode.LaterPause
	}
	delete(bs.byKey, key)
}

// probeAtOnce makes a probe of each host due, because a machine that wakes up may be on another network. The ages of
// the breakers need no correction, since they are measured on the monotonic clock.
func (bs *breakers) probeAtOnce() {
	for _, b := range bs.byKey {
		b.lastProbe = b.since
	}
}

// get returns the breaker for key, creating it if necessary.
func (bs *breakers) get(key breakerKey, now time.Time) *breaker {
	if now.Sub(bs.swept) > errcode.LaterPause {
		bs.swept = now
		maps.DeleteFunc(bs.byKey, func(_ breakerKey, b *breaker) bool { return now.Sub(b.keepUntil) > 2*errcode.LaterPause })
		maps.DeleteFunc(bs.lastFailure, func(_ string, f hostFailure) bool { return bs.byKey[f.key] == nil })
	}
	b := cmp.Or(bs.byKey[key], &breaker{breakerKey: key, since: now})
	b.keepUntil = latest(b.keepUntil, now.Add(forgetAfter))
	bs.byKey[key] = b
	return b
}

// record updates the circuit breakers with the result of an attempt.
func (bs *breakers) record(a *Attempt, listHasNoSuccess bool, now time.Time) {
	if a.Responded {
		bs.recordResponse(a.ID, a.Host, now)
	}
	key := a.breakerKey()
	failed := a.Err != nil && !a.Err.MayConcernOneFile()
	if failed && a.Err.Code == errcode.Offline { // not the host's fault; reset its breaker
		bs.lastOutage = now
		failed = false
	}
	if last := bs.lastFailure[a.ID]; !failed || last.key != key {
		delete(bs.lastFailure, a.ID)
		bs.close(last.key, now)
	}
	switch {
	case !failed:
		bs.close(key, now)
	case a.LongRetry, bs.abandonsHosts && a.Err.Code != errcode.DNS: // without long retries, an unknown host name fails the job immediately
		bs.recordFailure(bs.get(key, now), a, listHasNoSuccess, now)
	}
}

// recordResponse records that a host is reachable. The request itself may still have failed, for example with status 502.
func (bs *breakers) recordResponse(id, host string, now time.Time) {
	if !bs.abandonsHosts || host == localDisks {
		return
	}
	bs.close(breakerKey{namespace.Of(id), host, false}, now)
	if !bs.hasResponded[host] { // the host may have been abandoned for never responding
		bs.close(breakerKey{namespace.Of(id), host, true}, now)
	}
	bs.hasResponded[host] = true
	bs.responses++
	bs.lastResponse = now
}

func (bs *breakers) recordFailure(b *breaker, a *Attempt, listHasNoSuccess bool, now time.Time) {
	offline := bs.mayBeOffline(b, a, now)
	wouldFail := !a.LongRetry || b.state == breakerAbandoned
	if offline && wouldFail { // a local network outage must not fail all remaining downloads
		bs.close(b.breakerKey, now)
		return
	}
	bs.lastFailure[a.ID] = hostFailure{b.breakerKey, a.Abandonable}
	b.err = a.Err
	b.failures++
	if b.state == breakerClosed && b.failures >= failureThreshold {
		b.open(now)
	}
	if offline {
		b.unresponsiveSince = time.Time{} // time spent offline does not count against the host
	} else if a.Abandonable && !listHasNoSuccess {
		bs.abandonIfOverdue(b, now)
	}
}

// abandonIfOverdue gives up on a host that has been unresponsive for too long. If its jobs are set to retry through
// long outages, it gives up only if the host has never responded.
func (bs *breakers) abandonIfOverdue(b *breaker, now time.Time) {
	if b.longRetry && !bs.neverResponded(b.host) {
		return
	}
	b.unresponsiveSince = cmp.Or(b.unresponsiveSince, now)
	if deadline := bs.deadline(b); !deadline.IsZero() && !now.Before(deadline) {
		bs.abandon(b)
	}
}

// deadline returns the time at which to give up on an unresponsive host, or zero if there is no limit.
func (bs *breakers) deadline(b *breaker) time.Time {
	switch {
	case b.unresponsiveSince.IsZero():
	case bs.neverResponded(b.host):
		return b.unresponsiveSince.Add(abandonUnknownAfter)
	case b.state == breakerOpen:
		return b.unresponsiveSince.Add(abandonAfter)
	}
	return time.Time{}
}

// neverResponded reports whether host has never responded even though the local network appears to work.
func (bs *breakers) neverResponded(host string) bool {
	return !bs.hasResponded[host] && bs.responses >= minResponses
}

// mayBeOffline reports whether a failure may be due to a local network problem.
func (bs *breakers) mayBeOffline(b *breaker, a *Attempt, now time.Time) bool {
	code := a.Err.Code
	// A "no route" error may be a local problem, because a router that has lost its uplink reports every host as
	// unreachable. Assume so only for jobs that are set to retry through long outages.
	noRoute := a.Err.Reason == errcode.NoRoute && b.longRetry
	unanswered := slices.Contains([]errcode.Code{errcode.Timeout, errcode.DNS, errcode.DNSTemporary}, code)
	if !noRoute && !unanswered {
		return false // a refused or reset connection proves that the network is up
	}
	if bs.hasResponded[b.host] {
		bs.lastOutage = now
	}
	lost := bs.lastOutage.After(bs.lastResponse)
	switch {
	case noRoute: // these attempts fail too quickly for another host to respond meanwhile
		return lost || bs.lastResponse.Sub(b.since) <= responseLag
	case code == errcode.DNS: // the resolver responded, but names also disappear when a VPN drops
		return lost
	}
	// If no other host responded either, the local network is probably down. Make an exception for a host that was already
	// unresponsive, since it may be the only one left at the end of a URL list.
	return !bs.lastResponse.After(a.Began) && (lost || b.unresponsiveSince.IsZero())
}
