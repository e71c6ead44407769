package admission

import (
	"container/heap"
	"time"

	"godwit/transfer/errcode"
)

// A host that does not respond is found out once, and not by each of its downloads. While the host is down, single
// downloads probe it. Once it is dead, its downloads fail without a request.

const (
	// A host is down after downAfter failures in a row, which is more than one download has by default.
	downAfter = 12
	// The pause between two probes grows from minProbePause to maxProbePause.
	minProbePause = time.Second
	maxProbePause = 15 * time.Second
	// A host that has never responded is dead after shortPatience if others have sent minResponses, as in a list.
	// Any other host is dead once it has been down for longPatience.
	shortPatience = 210 * time.Second
	longPatience  = 10 * time.Minute
	minResponses  = 5
	// An outage is forgotten when its host has had no jobs for forgetAfter, so that a later command tries again.
	forgetAfter = 4 * time.Second
	// A download without a route is paused, and is not a job for less than unroutedPause.
	unroutedPause = 70 * time.Second
	// A response may be reported up to responseLag after the network was lost.
	responseLag = 500 * time.Millisecond
)

// outages tracks the hosts that do not respond. The zero value tracks nothing.
type outages struct {
	of map[string]*outage
	// known has the hosts that have ever responded.
	known     map[string]bool
	responses int
	// lastResponse is when any host last responded. lastLoss is when a known host last failed as it would
	// without a network.
	lastResponse, lastLoss time.Time
	// reviewed is the time of the last review of all jobs.
	reviewed time.Time
}

// outage is a period in which no request to a host has had a response.
type outage struct {
	// used is when the host was last seen to have a job.
	since, used time.Time
	failures    int
	// unrouted is when the host last had no route, or zero.
	unrouted time.Time
	// nextProbe is zero until the host is down.
	nextProbe time.Time
	// wakes is the stage at which the delayed jobs were last woken.
	wakes stage
	// verdict is nil until the host is dead.
	verdict *errcode.Error
}

// stage is how far an outage has come.
type stage int

const (
	recent stage = iota
	// overdue means that the next failure shows that the host is dead.
	overdue
	dead
)

func newOutages() outages { return outages{of: map[string]*outage{}, known: map[string]bool{}} }

// responded ends the outage of a host.
func (all *outages) responded(host string, now time.Time) {
	if all.known == nil || host == localDisks {
		return
	}
	delete(all.of, host)
	all.known[host] = true
	all.responses++
	all.lastResponse = now
}

// failed counts an attempt that began at the given time, and has had no response.
func (all *outages) failed(host string, err *errcode.Error, patient bool, began, now time.Time) {
	if err.Code == errcode.DNS && !patient { // it fails at once, and probes would only delay the next failures
		return
	}
	if all.mayBeOffline(host, err, began, now) {
		delete(all.of, host) // otherwise a lost network would fail a whole list at once
		return
	}
	if patient && !all.isStranger(host) {
		return
	}
	if o := all.of[host]; o != nil && !o.unrouted.IsZero() {
		delete(all.of, host) // the time without a network must not count against the host
	}
	o := all.begin(host, now)
	o.failures++
	o.scheduleProbe(now)
	if all.stage(host, now) == overdue {
		o.giveUp(err)
	}
}

// noRoute counts an attempt of a list that has found no route. Such a download waits for the network without a limit,
// so one vanished host would keep its list from ending. The host is to blame if others have responded since.
func (all *outages) noRoute(host string, err *errcode.Error, now time.Time) {
	if all.known[host] {
		all.lastLoss = now
		delete(all.of, host)
		return
	}
	o := all.begin(host, now)
	o.unrouted = now
	online := all.lastResponse.Sub(o.since) > responseLag && all.lastResponse.After(all.lastLoss)
	if online && all.stage(host, now) == overdue {
		o.giveUp(err)
	}
}

func (o *outage) giveUp(err *errcode.Error) {
	verdict := *err
	verdict.Message = "the host has not responded for minutes: " + err.Message
	o.verdict = &verdict
}

// mayBeOffline reports whether the network of this machine may have caused a failure. A refusal or a reset has
// come through the network, but a timeout says something about a host only while other hosts respond.
func (all *outages) mayBeOffline(host string, err *errcode.Error, began, now time.Time) bool {
	if err.Code != errcode.Timeout && err.Code != errcode.DNSTemporary && err.Code != errcode.DNS {
		return err.Code == errcode.Offline
	}
	if all.known[host] {
		all.lastLoss = now
	}
	// A resolver has responded. But if it denies a name that has worked, a VPN or its uplink is gone.
	if err.Code == errcode.DNS {
		return all.lastLoss.After(all.lastResponse)
	}
	if all.lastResponse.After(began) {
		return false
	}
	// At the end of a list only dead hosts are left. Their outages began while the network worked.
	return all.of[host] == nil || all.lastLoss.After(all.lastResponse)
}

// begin returns the outage of a host, which begins now if there is none.
func (all *outages) begin(host string, now time.Time) *outage {
	if all.of[host] == nil {
		all.of[host] = &outage{since: now, used: now}
	}
	return all.of[host]
}

// isStranger reports whether shortPatience applies to a host.
func (all *outages) isStranger(host string) bool {
	return !all.known[host] && all.responses >= minResponses
}

// stage returns the stage of a host that has an outage.
func (all *outages) stage(host string, now time.Time) stage {
	o := all.of[host]
	switch age := now.Sub(o.since); {
	case o.verdict != nil:
		return dead
	case age >= shortPatience && all.isStranger(host), age >= longPatience && o.failures >= downAfter:
		return overdue
	}
	return recent
}

func (o *outage) scheduleProbe(now time.Time) {
	if o.failures >= downAfter {
		o.nextProbe = now.Add(min(max(now.Sub(o.since)/4, minProbePause), maxProbePause))
	}
}

// started notes that a job of a host has started.
func (all *outages) started(host string, now time.Time) {
	if o := all.of[host]; o != nil {
		o.used = now
		o.scheduleProbe(now)
	}
}

// heldUntil returns when a job may probe its host, or zero unless the host is down.
func (all *outages) heldUntil(e *waiter) time.Time {
	o := all.of[e.request.Host]
	if o == nil || o.nextProbe.IsZero() || o.verdict != nil || e.request.untried {
		return time.Time{}
	}
	// Untried URLs go first, in the random order of their shards. Otherwise a series of broken URLs would be
	// the only probes of a sound host.
	if e.retryAt.IsZero() {
		return o.nextProbe.Add(time.Duration(e.shard) * time.Millisecond)
	}
	// The others take turns, so that no download uses up its retries.
	turn := max(0, e.retryAt.Sub(o.since)) / 1000
	return o.nextProbe.Add(time.Second + turn)
}

// verdict returns the error for the downloads from a dead host, and nil for any other host.
func (all *outages) verdict(host string) *errcode.Error {
	if o := all.of[host]; o != nil {
		return o.verdict
	}
	return nil
}

// verdictFor is like verdict, but a patient job gives up only a host that has never responded while its list has got
// other files, and only after an attempt of its own.
func (s *scheduler) verdictFor(r *Request) *errcode.Error {
	if r.untried || (r.Patient && (!s.outages.isStranger(r.Host) || s.lists.awaitsFirstFile(r.ID))) {
		return nil
	}
	return s.outages.verdict(r.Host)
}

// requestFailed applies the report of a running job.
func (s *scheduler) requestFailed(msg *RequestFailed, now time.Time) {
	switch g := s.running[msg.ID]; {
	case g == nil || s.outages.of == nil:
	case msg.Responded:
		s.outages.responded(g.Host, now)
	case msg.Listed && msg.Err.Code == errcode.Offline:
		s.outages.noRoute(g.Host, msg.Err, now)
	default:
		s.outages.failed(g.Host, msg.Err, g.Patient, g.since, now)
	}
}

// reviewOutages does what depends on the age of outages, and returns the running jobs that wait for a dead host.
func (s *scheduler) reviewOutages(now time.Time) (hopeless []*grant) {
	if s.outages.of == nil || now.Sub(s.outages.reviewed) < forgetAfter/2 {
		return nil
	}
	s.outages.reviewed = now
	for _, g := range s.running {
		if s.isIgnored(g, now) {
			s.outages.begin(g.Host, now).verdict = errcode.Errorf(errcode.Timeout,
				"the server %s has not responded to any request for minutes; pass --first-byte-timeout to wait longer", g.Host)
		}
		g.untried = g.untried && now.Sub(g.since) < forgetAfter/2 // a silent host must not cost each file a whole timeout
		if !g.hasResponse() && s.verdictFor(&g.Request) != nil {
			hopeless = append(hopeless, g)
		}
	}
	if len(s.outages.of) > 0 {
		s.reviewDelayed(now)
	}
	return hopeless
}

// isIgnored reports whether a host that has never responded has had the request of a job for too long. A job that
// waits at a gate, or for the target of a redirect, has no request at its host.
func (s *scheduler) isIgnored(g *grant, now time.Time) bool {
	if now.Sub(g.since) < shortPatience || !s.outages.isStranger(g.Host) {
		return false
	}
	gate := s.gate(g.Host)
	return gate.InUse > 0 && gate.TotalRefusals == 0
}

// reviewDelayed wakes the jobs of hosts that have become overdue or dead, because a backoff may last five more
// minutes. It also forgets the outages of hosts without jobs.
func (s *scheduler) reviewDelayed(now time.Time) {
	for _, e := range s.delayed.all {
		o := s.outages.of[e.request.Host]
		if o == nil {
			continue
		}
		o.used = now
		if o.wakes < s.outages.stage(e.request.Host, now) {
			e.request.NotBefore = now
		}
	}
	heap.Init(s.delayed)
	for host, o := range s.outages.of {
		o.wakes = s.outages.stage(host, now)
		if !s.needs(s.host(host)) && now.Sub(o.used) >= forgetAfter && now.Sub(o.unrouted) >= unroutedPause {
			delete(s.outages.of, host)
		}
	}
}
