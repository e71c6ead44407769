package admission

import (
	"cmp"
	"maps"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

const (
	// failureThreshold consecutive failures open a breaker. That is more than one download has by default.
	failureThreshold = 12
	// A host that never responded, while other hosts sent minResponses, is abandoned after abandonUnknownAfter.
	// Ordinary jobs abandon any other host after abandonAfter.
	abandonUnknownAfter = 210 * time.Second
	abandonAfter        = 10 * time.Minute
	minResponses        = 5
	// forgetAfter without jobs ends the countdown to abandoning a host, so that a later command starts afresh.
	forgetAfter = 4 * time.Second
	// A download without a route pauses for less than noRoutePause, and is not a job meanwhile.
	noRoutePause = 70 * time.Second
	// A response may be reported up to responseLag after the network was lost.
	responseLag = 500 * time.Millisecond
)

// breakerState is the state of a circuit breaker. The package comment shows the transitions.
type breakerState int

const (
	breakerClosed breakerState = iota
	breakerOpen
	breakerAbandoned
)

// breakerKey keeps namespaces apart, because each has its own proxies and trusts its own CAs.
type breakerKey struct {
	namespace, host string
	longRetry       bool
}

// breaker is the circuit breaker of one host. It exists from a failure until the next success.
type breaker struct {
	breakerKey
	state breakerState
	// failures counts consecutive failures. since is the time of the first, and err the error of the last.
	failures int
	since    time.Time
	err      *errcode.Error
	// lastProbe is when the breaker opened, or when its last probe started.
	lastProbe time.Time
	// countdown is when the host stopped responding although the network was up, or zero.
	countdown time.Time
	// keepUntil is how long the breaker applies if its host has no jobs.
	keepUntil time.Time
}

// breakers has the circuit breakers of all failing hosts.
type breakers struct {
	byKey map[breakerKey]*breaker
	// lastFailure has the jobs whose last attempt counted against a host, which may be a redirect target.
	lastFailure map[string]hostFailure
	// wakeups has the breakers that stopped delaying jobs. The value says whether those also skip their backoff.
	wakeups map[breakerKey]bool
	swept   time.Time
	// abandonsHosts is [Config.AbandonsHosts]. Responses are tracked only with it.
	abandonsHosts bool
	hasResponded  map[string]bool
	responses     int
	// lastLoss is when a host that had responded last failed as it would without a network.
	lastResponse, lastLoss time.Time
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

// open limits the host to probes.
func (b *breaker) open(now time.Time) {
	b.state = breakerOpen
	b.lastProbe = now
}

// abandon gives up the host. Its downloads fail with the last error, and need not wait for their backoff.
func (bs *breakers) abandon(b *breaker) {
	b.state = breakerAbandoned
	bs.wakeups[b.breakerKey] = true
}

// close removes a breaker. Jobs keep their backoff after a short outage, or broken URLs would follow each success.
func (bs *breakers) close(key breakerKey, now time.Time) {
	if b := bs.byKey[key]; b != nil && b.state != breakerClosed {
		bs.wakeups[key] = now.Sub(b.since) >= errcode.LaterPause
	}
	delete(bs.byKey, key)
}

// get returns a breaker, and creates it if necessary.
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

// record applies the report of an attempt. listWaits is the result of [lists.awaitsFirstDelivery].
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
	case a.LongRetry, bs.abandonsHosts && a.Err.Code != errcode.DNS: // an unknown name fails ordinary jobs at once
		bs.recordFailure(bs.get(key, now), a, listWaits, now)
	}
}

// recordResponse notes that a host responded. For long-retry jobs the attempt may still fail, as with status 502.
func (bs *breakers) recordResponse(id, host string, now time.Time) {
	if !bs.abandonsHosts || host == localDisks {
		return
	}
	bs.close(breakerKey{namespace.Of(id), host, false}, now)
	if !bs.hasResponded[host] { // long-retry jobs may have abandoned it
		bs.close(breakerKey{namespace.Of(id), host, true}, now)
	}
	bs.hasResponded[host] = true
	bs.responses++
	bs.lastResponse = now
}

func (bs *breakers) recordFailure(b *breaker, a *Attempt, listWaits bool, now time.Time) {
	offline := a.Abandonable && bs.mayBeOffline(b, a, now)
	if offline && (!a.LongRetry || b.state == breakerAbandoned) { // a lost network must not fail a whole list at once
		bs.close(b.breakerKey, now)
		return
	}
	noRoute := a.Err.Code == errcode.Offline
	if offline || (!noRoute && b.err != nil && b.err.Code == errcode.Offline) {
		b.countdown = time.Time{} // time without a network does not count against the host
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
		bs.countDown(b, listWaits, now)
	}
}

// countDown starts the countdown after a request without a response, and abandons the host once it is over.
func (bs *breakers) countDown(b *breaker, listWaits bool, now time.Time) {
	noRoute := b.err.Code == errcode.Offline
	if b.countdown.IsZero() && (!b.longRetry || noRoute || (bs.neverResponded(b.host) && !listWaits)) {
		b.countdown = now
	}
	// A missing route is the host's fault only if other hosts responded since.
	online := !noRoute || (bs.lastResponse.Sub(b.countdown) > responseLag && bs.lastResponse.After(bs.lastLoss))
	if deadline := bs.deadline(b); online && !listWaits && !deadline.IsZero() && !now.Before(deadline) {
		bs.abandon(b)
	}
}

// deadline returns the time from which another failure abandons the host, or zero.
func (bs *breakers) deadline(b *breaker) time.Time {
	switch {
	case b.countdown.IsZero():
	case bs.neverResponded(b.host):
		return b.countdown.Add(abandonUnknownAfter)
	case b.state == breakerOpen && !b.longRetry:
		return b.countdown.Add(abandonAfter)
	}
	return time.Time{}
}

// neverResponded reports whether a host never responded although other hosts did, as in a list.
func (bs *breakers) neverResponded(host string) bool {
	return !bs.hasResponded[host] && bs.responses >= minResponses
}

// mayBeOffline reports whether the network of this machine may have caused a failure, and updates lastLoss.
func (bs *breakers) mayBeOffline(b *breaker, a *Attempt, now time.Time) bool {
	code := a.Err.Code
	if code != errcode.Offline && code != errcode.Timeout && code != errcode.DNS && code != errcode.DNSTemporary {
		return false // a refusal or a reset came through the network
	}
	if bs.hasResponded[b.host] {
		bs.lastLoss = now
	}
	lost := bs.lastLoss.After(bs.lastResponse)
	switch code {
	case errcode.Offline: // a download waits for a route without a limit, which must not keep a list from ending
		return !a.Listed || bs.hasResponded[b.host]
	case errcode.DNS: // a resolver responded, but a dropped VPN also takes names with it
		return lost
	}
	// A timeout counts while other hosts respond. At the end of a list none does, so a countdown then continues.
	return !bs.lastResponse.After(a.Began) && (lost || b.countdown.IsZero())
}
