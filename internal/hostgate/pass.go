package hostgate

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cespare/xxhash/v2"

	"godwit/transfer/hostlimit"
)

// Request describes a request to its gate.
type Request struct {
	// Host is the host of the request, or "" for the host of the [Call].
	Host hostlimit.Key
	// Subject names what is requested, such as a path. The gate uses it to distinguish one broken file, which
	// is refused again and again, from a host that refuses many files.
	Subject string
	// Multiplexed means that the request shares a connection. Only stated limits count it as one.
	Multiplexed bool
	// Accepted is the number of connections that the server is assumed to accept. Only [Ahead] requests need it.
	Accepted int
	// Continues is nil, or a request that was ended with [Pass.Park] and whose connection this one takes
	// over.
	Continues *Pass
}

// Pass is the permission for one request. It is safe for concurrent use. The methods of a nil Pass do nothing.
type Pass struct {
	request Request
	call    *call
	gate    *gate
	login   *login
	// limiters are all limiters that apply to the request: those of its work, of the host and of the login.
	limiters []*limiter
	// conn is the connection in use, or nil.
	conn *Conn

	state state
	class Class
	// continues is set if the request takes over the connection of a parked one.
	continues bool
	// check is nil unless the request is a write under [WithCheckedWrites].
	check *check
	// beforeGET and isLookup are set if the context comes from [BeforeGET] or [ForLookup].
	beforeGET, isLookup bool
	// usesLink is set while the request counts against the congestion windows. skipped is set if it was exempt from
	// waiting for them.
	usesLink, skipped bool
	loan              loan
	origin            origin
	// rank is the position in the queue. Lower ranks are admitted first. keptRank is set if the rank is that of the
	// call's previous request.
	rank     float64
	keptRank bool
	// isProbe is set if the request was sent during a ban, to find out whether the ban has ended.
	isProbe bool
	// answered is the time of the response, or zero. served and retryAfter describe it.
	answered   time.Time
	served     bool
	retryAfter time.Duration
	// err is why the request has left the queue without being admitted.
	err error
	// ready is nil unless the request has had to wait.
	ready          chan struct{}
	arrived, began time.Time
	// connsAtStart is how many connections the login had in use when the request was admitted, including that
	// of the request. connsAtResponse is the same number at the time of the response.
	connsAtStart, connsAtResponse int
	// unreadSince is when the last read of the body ended, as a duration after began. It is awaitsServer
	// before the response and during a read.
	unreadSince atomic.Int64
}

// awaitsServer is the value of Pass.unreadSince while the request waits for its server.
const awaitsServer = -1

type state int

const (
	queued state = iota
	admitted
	left
)

// Enter waits until a request may be sent. The caller must call [Pass.Leave] when the request has ended. The
// pass is nil if ctx has no gate.
//
// Enter fails if ctx ends, if [Call.Recheck] fails, or if the request has the class [Extra] and gets no
// connection. It returns a transient *errcode.Error if the request cannot wait for the end of a pause.
func Enter(ctx context.Context, r Request) (*Pass, error) {
	c := callOf(ctx)
	if c == nil {
		return nil, nil
	}
	g := c.gates.gateFor(cmp.Or(r.Host, c.Host), work{})
	parked := r.Continues
	r.Continues = nil // otherwise each pass would keep all earlier ones in memory
	p := &Pass{request: r, call: c, gate: g, class: classOf(ctx), continues: parked != nil}
	if parked != nil {
		p.loan = parked.loan
	}
	if c.Writes {
		p.check, _ = ctx.Value(checkKey{}).(*check)
	}
	followsCheck := p.check != nil && !p.check.used.Swap(true)
	p.origin = originOf(ctx)
	p.isLookup = ctx.Value(lookupKey{}) != nil
	p.beforeGET = ctx.Value(beforeGETKey{}) != nil
	p.unreadSince.Store(awaitsServer)
	for _, w := range c.works {
		p.limiters = append(p.limiters, &c.gates.gateFor(g.host, w).shared)
	}
	ready := g.join(p, c.gates.weightOf(c.Login.Namespace))
	// The parked request leaves only after this request is at the front of the queue, so that no other
	// request gets its connection.
	parked.Leave()
	if ready == nil {
		if p.err != nil {
			return nil, p.err
		}
		return p, nil
	}
	if p.declines() {
		classValueOf(ctx).declined.Store(true)
		p.Leave()
		return nil, errNoCapacity
	}
	err := p.await(ctx, followsCheck)
	if err == nil && c.Recheck != nil {
		err = c.Recheck(ctx)
	}
	if err != nil {
		p.Leave()
		return nil, err
	}
	return p, nil
}

// await waits until the request is admitted or refused, or until ctx ends. If the request directly follows a check, a
// long wait ends with a repetition of that check.
func (p *Pass) await(ctx context.Context, followsCheck bool) error {
	// A request with a timeout of seconds can wait for minutes behind a low rate or a Retry-After. If its
	// timers kept running, it would fail with a timeout and use up a retry without ever being sent. The
	// timers of all enclosing contexts therefore stop during the wait. TestWaitingIsNoTimeout shows this.
	for t := timerOf(ctx); t != nil; t = t.outer {
		t.suspend()
		defer t.resume()
	}
	select {
	case <-p.ready:
		if p.err == nil && followsCheck && p.Waited() > maxCheckAge {
			return p.check.renew(ctx)
		}
		return p.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (p *Pass) countWaiting(change int) {
	for _, l := range p.limiters {
		l.waiting += change
	}
	if outer := p.call.outer; outer != nil {
		outer.innerWaiting += change
	}
}

func (p *Pass) countInUse(change int64) {
	if p.request.Multiplexed {
		p.gate.multiplexed += change
	} else {
		p.gate.all.inUse.Add(change)
	}
}

// Waited returns how long the request has waited at the gate.
func (p *Pass) Waited() time.Duration {
	if p == nil {
		return 0
	}
	return p.began.Sub(p.arrived)
}

// Report tells the gate how the host has responded.
func (p *Pass) Report(outcome hostlimit.Outcome) { p.report(hostlimit.Event{Outcome: outcome}) }

// HalveConnections tells the gate that a request, which began at the given time, has probably failed because
// the login had too many connections. A request that began before the limits were last lowered is ignored, so
// that requests that fail together halve the limit only once.
func (p *Pass) HalveConnections(began time.Time) {
	if p == nil || p.request.Multiplexed {
		return
	}
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	if l := p.login; !began.Before(l.learner.Lowered) {
		accepted := max(min(l.peak, l.Connections)/2, 1)
		p.gate.learn(l, hostlimit.Event{Outcome: hostlimit.TooManyConnections, Now: time.Now(), InUse: accepted + 1})
	}
}

func (p *Pass) subject() uint64 { return max(xxhash.Sum64String(p.request.Subject), 1) }

func (p *Pass) report(e hostlimit.Event) {
	if p == nil {
		return
	}
	e.Subject = p.subject()
	g := p.gate
	g.all.mu.Lock()
	defer g.all.mu.Unlock()
	p.answered = time.Now()
	p.served = e.Outcome == hostlimit.Served
	p.retryAfter = e.RetryAfter
	e.Began = p.began
	e.Now = time.Now()
	e.InUse = len(p.login.holders)
	p.connsAtResponse = e.InUse
	// The load that the server saw is the larger of the two counts. After a refusal for too many connections,
	// however, the count becomes the new limit. The count at the start may include other requests that have
	// been refused since, and would make that limit too high.
	if e.Outcome != hostlimit.TooManyConnections {
		e.InUse = max(e.InUse, p.connsAtStart)
	}
	// A bucket allows bursts, so the requests for a single file need no spacing there.
	if !g.host.IsBucket() {
		p.login.spacing = p.login.spacing.After(e)
	}
	g.learn(p.login, e)
	g.dispatch(e.Now)
}

// Park ends a request whose connection stays reserved for a later request; see [Request.Continues]. The
// caller must still call [Pass.Leave].
func (p *Pass) Park() {
	if p == nil {
		return
	}
	p.markUnread()
	p.gate.all.mu.Lock()
	stated := slices.ContainsFunc(p.limiters, func(l *limiter) bool { return l.Stated })
	p.gate.all.mu.Unlock()
	// An SFTP file stays open between two of its ranges, so its connection stays in use. If the request left
	// the gate in between, the next request in the queue would open one connection more than the user has
	// allowed. Under a stated limit the parked request therefore keeps its place.
	// TestParkedRequestPassesItsPlaceOn shows this. It also keeps a loan, which would otherwise go to one file after
	// another while all of them continue.
	if !stated && p.loan == (loan{}) {
		p.Leave()
	}
}

// Leave frees the connection of the request. It may be called repeatedly.
func (p *Pass) Leave() {
	if p == nil {
		return
	}
	g := p.gate
	g.all.mu.Lock()
	defer g.all.mu.Unlock()
	now := time.Now()
	switch p.state {
	case queued:
		g.dequeue(slices.Index(g.queue, p))
	case admitted:
		p.countInUse(-1)
		g.all.window.release(p, now)
		p.releaseConn()
		if p.served {
			p.login.pause.Freed(now)
		}
		p.login.ahead = slices.DeleteFunc(p.login.ahead, func(other *Pass) bool { return other == p })
		for _, l := range p.limiters {
			l.release(p, now)
		}
	case left:
		return
	}
	p.state = left
	g.dispatch(now)
	for _, l := range p.limiters {
		l.closeSurplus()
	}
}
