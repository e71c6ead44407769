package admission

import (
	"cmp"
	"maps"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

const (
	// failureThreshold is the number of consecutive failures that open a circuit breaker. One download's retries cannot reach it.
	failureThreshold = 12
	// An unresponsive host is given up on after abandonAfter, unless its jobs retry indefinitely. The shorter abandonUnknownAfter
	// applies if the host has never responded while other hosts have sent at least minResponses responses.
	abandonUnknownAfter = 210 * time.Second
	abandonAfter        = 10 * time.Minute
	minResponses        = 5
	// forgetAfter is how long a host must be unused before its past failures are forgotten, so that a later command starts afresh.
	forgetAfter = 4 * time.Second
	// noRoutePause is the maximum time a download waits before retrying when there is no route to its host.
	noRoutePause = 70 * time.Second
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
	state breakerState
	// failures counts consecutive failures. since is the time of the first one, and err is the most recent error.
	failures int
	since    time.Time
	err      *errcode.Error
	// lastProbe is when the last probe started, or when the breaker opened.
	lastProbe time.Time
	// unresponsiveSince is when the host stopped responding while the local network was up, or zero.
	unresponsiveSince time.Time
	// keepUntil is when the breaker expires if its host has no jobs.
	keepUntil time.Time
}

// breakers holds the circuit breakers of all failing hosts.
type breakers struct {
	byKey map[breakerKey]*breaker
	// lastFailure maps a job ID to the host that failed its last attempt, which may be a redirect target.
	lastFailure map[string]hostFailure
	// wakeups lists the breakers whose delayed jobs must be rescheduled. If the value is true, the jobs also skip their backoff.
	wakeups map[breakerKey]bool
	swept   time.Time
	// abandonsHosts enables giving up on unresponsive hosts. Responses are tracked only if it is set.
	abandonsHosts bool
	hasResponded  map[string]bool
	responses     int
	// lastOutage is the last time a previously working host failed in a way that suggests the local network is down.
	lastResponse, lastOutage time.Time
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

// abandon gives up on the host. Its downloads skip their backoff and fail with the last error.
func (bs *breakers) abandon(b *breaker) {
	b.state = breakerAbandoned
	bs.wakeups[b.breakerKey] = true
}

// close removes a circuit breaker. After a short outage, jobs keep their backoff so that broken URLs are not all retried at once.
func (bs *breakers) close(key breakerKey, now time.Time) {
	if b := bs.byKey[key]; b != nil && b.state != breakerClosed {
		bs.wakeups[key] = now.Sub(b.since) >= errcode.LaterPause
	}
	delete(bs.byKey, key)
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

// record updates the circuit breakers with the result of an attempt. listWaits is true if the job's URL list has had no success
// yet.
func (bs *breakers) record(a *Attempt, listWaits bool, now time.Time) {
	if a.Responded {
		bs.recordResponse(a.ID, a.Host, now)
	}
	key := breakerKey{namespace.Of(a.ID), cmp.Or(a.FailedHost, a.Host), a.LongRetry}
	failed := a.Err != nil && !a.Err.MayConcernOneFile()
	if last, ok := bs.lastFailure[a.ID]; ok && (!failed || last.key != key) {
		delete(bs.lastFailure, a.ID)
		bs.close(last.key, now)
	}
	switch {
	case !failed:
		bs.close(key, now)
	case a.LongRetry, bs.abandonsHosts && a.Err.Code != errcode.DNS: // without long retries, an unknown host name fails the job immediately
		bs.recordFailure(bs.get(key, now), a, listWaits, now)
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

func (bs *breakers) recordFailure(b *breaker, a *Attempt, listWaits bool, now time.Time) {
	offline := a.Abandonable && bs.mayBeOffline(b, a, now)
	if offline && (!a.LongRetry || b.state == breakerAbandoned) { // a local network outage must not fail all remaining downloads
		bs.close(b.breakerKey, now)
		return
	}
	noRoute := a.Err.Code == errcode.Offline
	if offline || (!noRoute && b.err != nil && b.err.Code == errcode.Offline) {
		b.unresponsiveSince = time.Time{} // time spent offline does not count against the host
	}
	bs.lastFailure[a.ID] = hostFailure{b.breakerKey, a.Abandonable}
	b.err = a.Err
	if noRoute {
		b.keepUntil = now.Add(noRoutePause)
	} else {
		b.failures++
	}
	if b.state == breakerClosed && b.failures >= failureThreshold {
		b.open(now)
	}
	if a.Abandonable && !offline && b.state != breakerAbandoned {
		bs.abandonIfOverdue(b, listWaits, now)
	}
}

// abandonIfOverdue starts timing a host that did not respond, and gives up on the host once its deadline has passed.
func (bs *breakers) abandonIfOverdue(b *breaker, listWaits bool, now time.Time) {
	noRoute := b.err.Code == errcode.Offline
	if b.unresponsiveSince.IsZero() && (!b.longRetry || noRoute || (bs.neverResponded(b.host) && !listWaits)) {
		b.unresponsiveSince = now
	}
	// Blame the host for a missing route only if other hosts have responded since.
	online := !noRoute || (bs.lastResponse.Sub(b.unresponsiveSince) > responseLag && bs.lastResponse.After(bs.lastOutage))
	if deadline := bs.deadline(b); online && !listWaits && !deadline.IsZero() && !now.Before(deadline) {
		bs.abandon(b)
	}
}

// deadline returns the time after which another failure causes the host to be abandoned, or zero.
func (bs *breakers) deadline(b *breaker) time.Time {
	switch {
	case b.unresponsiveSince.IsZero():
	case bs.neverResponded(b.host):
		return b.unresponsiveSince.Add(abandonUnknownAfter)
	case b.state == breakerOpen && !b.longRetry:
		return b.unresponsiveSince.Add(abandonAfter)
	}
	return time.Time{}
}

// neverResponded reports whether host has never responded even though other hosts have.
func (bs *breakers) neverResponded(host string) bool {
	return !bs.hasResponded[host] && bs.responses >= minResponses
}

// mayBeOffline reports whether a failure may be due to a local network problem. It also updates lastOutage.
func (bs *breakers) mayBeOffline(b *breaker, a *Attempt, now time.Time) bool {
	code := a.Err.Code
	if code != errcode.Offline && code != errcode.Timeout && code != errcode.DNS && code != errcode.DNSTemporary {
		return false // a refused or reset connection proves that the network is up
	}
	if bs.hasResponded[b.host] {
		bs.lastOutage = now
	}
	lost := bs.lastOutage.After(bs.lastResponse)
	switch code {
	case errcode.Offline: // downloads wait for a route indefinitely, so one unroutable host could block a URL list forever
		return !a.Listed || bs.hasResponded[b.host]
	case errcode.DNS: // the resolver responded, but names also disappear when a VPN drops
		return lost
	}
	// A timeout is the host's fault only if other hosts are responding. A host that is already being timed is an exception, because
	// it may be the only one left at the end of a URL list.
	return !bs.lastResponse.After(a.Began) && (lost || b.unresponsiveSince.IsZero())
}
