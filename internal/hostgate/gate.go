package hostgate

import (
	"context"
	"slices"
	"sort"
	"time"

	"godwit/internal/panics"
	"godwit/transfer/hostlimit"
)

// checkInterval is how often a gate rechecks queued requests while no connection is released, since they may become
// eligible for an overdraft.
const checkInterval = 100 * time.Millisecond

// handoverTimeout is how long a request waits for the connection of an [Ahead] request before it opens a
// connection of its own.
const handoverTimeout = 2 * time.Second

// gate limits the requests to one host. Unless noted otherwise, its methods require the Gates lock.
type gate struct {
	all *Gates
	// key identifies the gate. It equals host, except in the gate of a job with its own limits ([WithLimits]), which
	// are stored in own. Such a gate has no queue of its own: its requests wait in the host's gate.
	key, host    hostlimit.Key
	own          hostlimit.Limits
	defaultShare Share

	// shared limits all of the gate's requests. logins holds an additional limiter per login.
	shared limiter
	logins map[Login]*login
	// multiplexed counts the admitted requests that share a connection.
	multiplexed int64
	window      hostWindow

	// queue holds the waiting requests, sorted by rank for weighted fair queuing across namespaces. rank is the highest
	// rank admitted so far. lastRank holds the highest rank assigned to each namespace.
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
	// alarmed is when a response last lowered the limits or requested a pause.
	alarmed time.Time
	// peak is the highest number of concurrent connections so far.
	peak int
	// ahead holds the admitted [Ahead] requests.
	ahead []*Pass
}

func (l *login) set(learner hostlimit.Learner) {
	l.learner = learner
	limits := learner.Limits()
	l.Connections = limits.Connections
	l.RequestRate = limits.RequestRate
}

// mayForget reports whether the login's state can be dropped: it is unused, no pending retry needs its request spacing,
// and its last pause has long expired.
func (l *login) mayForget(now time.Time) bool {
	return l.isUnused(now) && !l.spacing.AwaitsRetry(now) && now.Sub(l.pause.Until()) > hostlimit.Memory
}

// awaitsHandover reports whether p should wait for the connection of an [Ahead] request instead of opening
// another connection.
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
		l = &login{limiter: limiter{used: now}}
		l.set(hostlimit.NewLearner(g.host))
		g.logins[name] = l
	}
	return l
}

// join admits a request, or else queues it and returns a channel that is closed when its wait ends. It takes the lock.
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
	if last := p.call.latest.Load(); last != nil && last.gate == g && p.call.Writes && last.served && !last.keptRank {
		// An upload checks its destination and then writes. At the back of a long queue, the write would follow the
		// checks of all other files, and its own check would be stale. Only every other request keeps its rank, so that
		// a long series of requests cannot starve the queue.
		p.rank = last.rank
		p.keptRank = true
	}
	if outer := p.call.outer; outer != nil {
		// The outer request holds a connection and makes no progress until this request is served. This
		// request therefore skips the queue, before the server of the outer request times out.
		p.rank = g.rank
		outer.innerSince = now
	}
	if p.class >= Urgent || p.continues {
		p.rank = 0
	}
	i := sort.Search(len(g.queue), func(i int) bool { return g.queue[i].rank > p.rank })
	g.queue = slices.Insert(g.queue, i, p)
	p.countWaiting(1)
}

func (g *gate) dequeue(i int) {
	g.queue[i].countWaiting(-1)
	g.queue = slices.Delete(g.queue, i, i+1)
}

// dispatch admits the eligible requests and sets the timer for the rest. It must be called after every change to the
// queue or the holders.
func (g *gate) dispatch(now time.Time) {
	g.all.window.sample(g.all, now)
	g.scan(now)
	g.all.window.serve(now)
	g.all.checker.Step(g.all.recount)
}

// scan is the part of dispatch that processes this gate's queue.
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
		// A file may need several requests in a row, and some servers reject a request that closely follows another.
		// Every retry then fails at the same step, which the learner attributes to a broken file, so it does not lower
		// the rate and the file runs out of retries. After such rejections, space out the login's requests while it has
		// only one at a time. Until then the delay is zero. See TestOneFilePassesAServerWithoutABurst.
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

// nextCheck returns the next multiple of checkInterval. Each dispatch resets the timer, so a delay counted
// from now would never expire while events are frequent.
func nextCheck(now time.Time) time.Time {
	return now.Add(checkInterval - time.Duration(now.Nanosecond())%checkInterval)
}

func (g *gate) admit(p *Pass, now time.Time) {
	p.state = admitted
	p.began = now
	p.countInUse(1)
	g.all.window.admit(p, now)
	p.call.latest.Store(p)
	for _, l := range p.limiters {
		l.admit(p, now)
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

// onTimer admits the requests that have become due. It takes the lock.
func (g *gate) onTimer() {
	g.all.mu.Lock()
	defer g.all.mu.Unlock()
	now := time.Now()
	for _, p := range g.queue {
		if l := p.login; !l.hasCapacity(p) && now.Sub(l.changed) >= checkInterval {
			// A login starts with few connections and gains more as requests complete. If the first requests take
			// minutes, the others would wait that long although the server rejected nothing. Report them as stuck, so
			// that the learner can raise the limit. See "healthy, with long requests" in TestLearning.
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
	// A bucket responds with 503 when one prefix gets too many requests. Without Retry-After, this does not count
	// toward a ban, which would also block all other prefixes.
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
