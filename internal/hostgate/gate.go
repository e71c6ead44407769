package hostgate

import (
	"context"
	"slices"
	"sort"
	"time"

	"godwit/internal/panics"
	"godwit/transfer/hostlimit"
)

// checkInterval is how often a gate rechecks its queue while no connection is released. A request that has waited long
// enough may be allowed to exceed the connection limit.
const checkInterval = 100 * time.Millisecond

// handoverTimeout is how long a request waits for the connection of an [Ahead] request before it opens a
// connection of its own.
const handoverTimeout = 2 * time.Second

// gate limits the requests to one host. Unless noted otherwise, its methods require the Gates lock.
type gate struct {
	all *Gates
	// key identifies the gate. It equals host, unless the gate enforces the limits of a single job (see [WithLimits]),
	// in which case own holds those limits. A job's gate has no queue; its requests wait in the host's gate.
	key, host    hostlimit.Key
	own          hostlimit.Limits
	defaultShare Share

	// shared is the limiter for all of the gate's requests. logins holds an additional limiter for each set of
	// credentials.
	shared limiter
	logins map[Login]*login
	// multiplexed counts the admitted requests that share a connection.
	multiplexed int64
	window      hostWindow

	// queue holds the waiting requests, sorted by rank. Ranks are the virtual times of weighted fair queuing, which
	// shares the host among namespaces. The rank field is the highest rank admitted so far, and lastRank is the highest
	// rank assigned in each namespace.
	queue    []*Pass
	rank     float64
	lastRank map[string]float64
	timer    *time.Timer

	refusals counter
}

// login is the state of one [Login] at one host. Its limiter enforces the limits learned from rejected requests.
type login struct {
	limiter
	learner     hostlimit.Learner
	spacing     hostlimit.Spacing
	pause       hostlimit.Pause
	permissions [accesses]permission
	// alarmed is the last time that the host throttled this login, with a response that either lowered the limits or
	// asked the client to wait.
	alarmed time.Time
	// peak is the highest number of concurrent connections so far.
	peak int
	// ahead holds the admitted [Ahead] requests.
	ahead   []*Pass
	history history
	// refusedConns counts the connections that were refused since the last one was accepted. limitsConns is set if the
	// learner's ceiling comes from such refusals, and so limits connections rather than requests.
	refusedConns int
	limitsConns  bool
	// maxStreams is the last argument of [Pass.AllowStreams].
	maxStreams int
}

func (l *login) set(learner hostlimit.Learner) {
	l.learner = learner
	limits := learner.Limits()
	l.Connections = limits.Connections
	l.RequestRate = limits.RequestRate
	l.limitsConns = l.limitsConns && learner.HasCeiling()
	l.streamsPerConn = 1
	if l.limitsConns {
		l.streamsPerConn = min(learner.Requests(), l.maxStreams) / l.Connections
	}
}

// mayForget reports whether the login's state can be discarded. It must be kept while the login is in use, while a
// pending retry needs the learned delay between requests, and for a while after the host last paused it.
func (l *login) mayForget(now time.Time) bool {
	return l.isUnused(now) && !l.spacing.AwaitsRetry(now) && now.Sub(l.pause.Until()) > hostlimit.Memory
}

// awaitsHandover reports whether p should wait for a running prefetch ([Ahead]) request to finish and reuse its
// connection, because the server may not accept another one.
func (l *login) awaitsHandover(p *Pass, now time.Time) bool {
	if len(l.ahead) == 0 || len(l.holders) < l.ahead[0].request.Accepted {
		return false
	}
	return p.class == Ahead || now.Sub(p.arrived) < handoverTimeout
}

func (g *gate) applyShare() {
	share, isSet := g.all.shares[g.key]
	if !isSet {
		share = g.defaultShare
	}
	g.shared.Share = share
	if ofHost := g.all.gates[g.host]; ofHost != nil {
		ofHost.dispatch(time.Now())
	}
	g.shared.closeSurplus()
}

func (g *gate) loginOf(name Login, now time.Time) *login {
	l := g.logins[name]
	if l == nil {
		l = &login{limiter: limiter{used: now}, history: history{requestCredit: 1, byteCredit: firstByteCredit}}
		l.set(hostlimit.NewLearner(g.host))
		g.logins[name] = l
	}
	return l
}

// join admits a request immediately if possible. Otherwise it queues the request and returns a channel that is closed
// when the wait is over. It acquires the lock.
func (g *gate) join(p *Pass, weight int) <-chan struct{} {
	g.all.mu.Lock()
	defer g.all.mu.Unlock()
	now := time.Now()
	p.arrived = now
	p.login = g.loginOf(p.call.Login, now)
	p.limiters = append(p.limiters, &g.shared, &p.login.limiter)
	if slices.ContainsFunc(p.limiters, func(l *limiter) bool { return l.requests == 0 }) {
		g.all.notify()
	}
	g.enqueue(p, weight, now)
	g.dispatch(now)
	if p.state != queued {
		return nil
	}
	if slices.ContainsFunc(p.limiters, func(l *limiter) bool { return l.waiting == 1 }) {
		g.all.notify()
	}
	p.ready = make(chan struct{})
	return p.ready
}

func (g *gate) enqueue(p *Pass, weight int, now time.Time) {
	namespace := p.call.Login.Namespace
	p.rank = max(g.rank, g.lastRank[namespace]) + 1/float64(weight)
	g.lastRank[namespace] = p.rank
	if last := p.call.latest.Load(); last != nil && p.call.Writes && last.canPassOnRank(g) {
		// Let a write inherit the queue position of the call's previous request. An upload checks its destination
		// before writing, and the check would be stale if the write had to wait at the back of a long queue. A position
		// is never inherited twice in a row, so that a long series of requests cannot starve the others.
		p.rank = last.rank
		p.keptRank = true
	}
	if outer := p.call.outer; outer != nil {
		// The enclosing request holds a connection and cannot make progress until this nested request is served. Skip
		// the queue so that the enclosing request's server does not time out.
		p.rank = g.rank
		outer.innerSince = now
	}
	if p.class >= Urgent || p.continues || p.isRepeat {
		p.rank = 0
	}
	i := sort.Search(len(g.queue), func(i int) bool { return g.queue[i].rank > p.rank })
	g.queue = slices.Insert(g.queue, i, p)
	p.countWaiting(1)
}

// canPassOnRank reports whether the next request of the call may inherit p's position in the queue of g.
func (p *Pass) canPassOnRank(g *gate) bool { return p.gate == g && p.served && !p.keptRank }

func (g *gate) dequeue(i int) {
	g.queue[i].countWaiting(-1)
	g.queue = slices.Delete(g.queue, i, i+1)
}

// dispatch admits the requests that may start and sets a timer for the rest. It must be called after every change to
// the set of queued or active requests.
func (g *gate) dispatch(now time.Time) {
	g.all.window.sample(g.all, now)
	g.scan(now)
	g.all.window.serve(now)
	g.all.checker.Step(g.all.recount)
}

// scan processes this gate's queue on behalf of dispatch.
func (g *gate) scan(now time.Time) {
	next := now.Add(time.Hour)
	for i := 0; i < len(g.queue); {
		p := g.queue[i]
		if err := p.pauseError(now); err != nil {
			g.dequeue(i)
			p.err = err
			p.state = left
			p.wake()
			continue
		}
		due := g.due(p, now)
		if !due.After(now) {
			due = p.takeFromSiblings(now)
		}
		if !due.After(now) {
			g.dequeue(i)
			g.admit(p, now)
			continue
		}
		if due.Before(next) {
			next = due
		}
		i++
	}
	g.setTimer(next.Sub(now))
}

// due returns when a request may start, or when it should be rechecked.
func (g *gate) due(p *Pass, now time.Time) time.Time {
	due := p.pausedUntil()
	if due.After(now) {
		return due
	}
	if p.login.waiting == 1 && len(p.login.holders) == 0 {
		// Space out requests if the login has only one at a time. Some servers reject a request that closely follows
		// another, so a file that needs several requests in a row would fail at the same step on every retry. The
		// adaptive limiter would mistake that for a broken file and not lower the rate, and the file would run out of
		// retries. The delay is zero until such a rejection occurs. See TestOneFilePassesAServerWithoutABurst.
		due = later(due, p.login.spacing.Next())
	}
	// Optional prefetch requests may be using all the connections that the server is assumed to accept. Opening another
	// for a download could get it rejected, so wait briefly for one of them to finish. See
	// TestRequestWaitsBrieflyForASpareConnection.
	if p.login.awaitsHandover(p, now) {
		return nextCheck(now)
	}
	for _, l := range p.limiters {
		if !l.hasCapacity(p) && !g.mayOverdraw(l, p, now) {
			return nextCheck(now)
		}
		due = later(due, l.nextTurn())
	}
	if !due.After(now) && !g.all.window.allows(p, now) {
		return nextCheck(now)
	}
	return due
}

// nextCheck returns the next time that is a multiple of checkInterval. A delay relative to now would not work, because
// every dispatch resets the timer and frequent events would keep it from ever firing.
func nextCheck(now time.Time) time.Time {
	return now.Add(checkInterval - time.Duration(now.Nanosecond())%checkInterval)
}

func (g *gate) admit(p *Pass, now time.Time) {
	p.state = admitted
	p.began = now
	p.isStream = p.mayStream() && p.fitsLimits()
	p.countInUse(1)
	g.all.window.admit(p, now)
	p.call.latest.Store(p)
	for _, l := range p.limiters {
		l.admit(p, now)
	}
	if !p.isStream {
		p.allowedConns = g.shared.allowedConns()
	}
	g.rank = max(g.rank, p.rank)
	if p.class == Ahead {
		p.login.ahead = append(p.login.ahead, p)
	}
	p.connsAtStart = len(p.login.holders)
	p.login.peak = max(p.login.peak, p.connsAtStart)
	p.isProbe = p.login.pause.IsBan()
	p.login.pause.Sent(now)
	p.wake()
}

func (p *Pass) wake() {
	if p.ready != nil {
		close(p.ready)
	}
}

func (g *gate) setTimer(d time.Duration) {
	switch {
	case g.timer != nil && len(g.queue) == 0:
		g.timer.Stop()
	case g.timer != nil:
		g.timer.Reset(d)
	case len(g.queue) > 0:
		g.timer = time.AfterFunc(d, panics.Guard(context.Background(), g.onTimer))
	}
}

// onTimer admits the queued requests whose wait is over. It acquires the lock.
func (g *gate) onTimer() {
	g.all.mu.Lock()
	defer g.all.mu.Unlock()
	now := time.Now()
	for _, p := range g.queue {
		if l := p.login; !l.hasCapacity(p) && now.Sub(l.changed) >= checkInterval {
			// The adaptive connection limit starts low and grows as requests complete. If the first requests take
			// minutes, the others would wait that long even though the server has rejected nothing. Report them as
			// stuck so that the limit is raised. See "healthy, with long requests" in TestLearning.
			l.changed = now
			g.learn(l, hostlimit.Event{Outcome: hostlimit.Stuck, Now: now})
		}
	}
	g.dispatch(now)
}

// learn updates a login's limits and pause after a response or another event.
func (g *gate) learn(l *login, e hostlimit.Event) {
	lowered := l.learner.Lowered
	refused := e.Outcome == hostlimit.TooManyRequests || e.Outcome == hostlimit.Unavailable
	brokenFile := refused && !l.pause.IsBan() && !l.learner.MayBeginBan(e)
	l.set(hostlimit.Learn(l.learner, e))
	// A bucket responds with 503 when a single prefix gets too many requests. Unless the response has Retry-After, do
	// not treat it as a sign that the client is banned, since that would block requests for all other prefixes too.
	busyPrefix := g.host.IsBucket() && e.Outcome == hostlimit.Unavailable
	if e.RetryAfter > 0 || (!busyPrefix && !brokenFile) {
		l.pause.Observe(e)
	}
	if l.learner.IsRefusal(e.Outcome) {
		g.refusals.add(e.Now)
	}
	if l.learner.Lowered.After(lowered) || (e.RetryAfter > 0 && e.Outcome != hostlimit.Warned) {
		l.alarmed = e.Now
		g.all.notify()
	}
}
