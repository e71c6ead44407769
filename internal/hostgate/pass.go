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

// Request describes a request that is waiting to be admitted.
type Request struct {
	// Host is the request's host, or "" to use the [Call]'s host.
	Host hostlimit.Key
	// Subject identifies the requested resource, such as a path. The gate uses it to distinguish one broken file that
	// is rejected repeatedly from a host that rejects many files.
	Subject string
	// Multiplexed is set if the request shares a connection with others. It then counts only against explicitly
	// configured limits.
	Multiplexed bool
	// MayStream is set for a small read that can share an HTTP/2 connection; see [Pass.AllowStreams].
	MayStream bool
	// Accepted is the number of connections that the server is assumed to accept. Only [Ahead] requests need it.
	Accepted int
	// Continues, if not nil, is a request suspended with [Pass.Park] whose connection this request takes over.
	Continues *Pass
}

// Pass is a permit to send one request. It is safe for concurrent use. The methods of a nil Pass do nothing.
type Pass struct {
	request Request
	call    *call
	gate    *gate
	login   *login
	// limiters holds the job, host and login limiters that apply to the request.
	limiters []*limiter
	// conn is the connection in use, or nil.
	conn *Conn

	state state
	class Class
	// continues is set if the request takes over the connection of a request suspended with [Pass.Park].
	continues bool
	// isRepeat is set if the context comes from [ForRepeat].
	isRepeat bool
	// body identifies the response in its login's history, and is 0 until its rate is recorded.
	body int
	// isStream is set while the request counts as a stream.
	isStream bool
	// allowedConns is how many connections the host could have when the request was admitted, or 0 for a stream.
	allowedConns int
	// check is nil unless the request is a write under [WithCheckedWrites].
	check *check
	// beforeGET and isLookup are set if the context comes from [BeforeGET] or [ForLookup].
	beforeGET, isLookup bool
	// usesLink is set while the request counts against the congestion windows. skipped is set if it was allowed to
	// start without waiting for room in them.
	usesLink, skipped bool
	loan              loan
	origin            origin
	// rank is the position in the queue. Lower ranks are admitted first. keptRank is set if the rank was inherited from
	// the call's previous request.
	rank     float64
	keptRank bool
	// isProbe is set if the request was sent while the host was rejecting all requests, to test whether it accepts them
	// again.
	isProbe bool
	// answered is the time at which the response arrived, or zero if it has not yet. served and retryAfter describe
	// that response.
	answered   time.Time
	served     bool
	retryAfter time.Duration
	// err is the reason the request was dequeued without being admitted.
	err error
	// ready is nil unless the request had to wait.
	ready          chan struct{}
	arrived, began time.Time
	// connsAtStart and connsAtResponse count the login's active connections, including this request's, at admission and
	// at response time.
	connsAtStart, connsAtResponse int
	// unreadSince records how long the response body has gone unread, for deadlock detection. It is the time at which
	// the last read returned, as an offset from began, or awaitsServer while waiting for the response or during a read.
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

// Enter blocks until a request may be sent. The caller must call [Pass.Leave] when the request finishes. The pass is
// nil if ctx has no gate.
//
// Enter fails if ctx is done, if [Call.Recheck] fails, or if an [Extra] request gets no connection. It returns a
// transient *errcode.Error if the request cannot wait out a pause.
func Enter(ctx context.Context, r Request) (*Pass, error) {
	s := scopeOf(ctx)
	c := s.call
	if c == nil {
		return nil, nil
	}
	g := c.gates.gateFor(cmp.Or(r.Host, c.Host), work{})
	parked := r.Continues
	r.Continues = nil // otherwise each pass would keep all earlier ones in memory
	p := &Pass{request: r, call: c, gate: g, class: s.class.current(), continues: parked != nil}
	if parked != nil {
		p.loan = parked.loan
	}
	if c.Writes {
		p.check = s.check
	}
	followsCheck := p.check != nil && !p.check.used.Swap(true)
	p.origin = originOf(s.job)
	p.isRepeat = s.class != nil && s.class.isRepeat
	p.isLookup = s.isLookup
	p.beforeGET = s.beforeGET
	p.unreadSince.Store(awaitsServer)
	for _, w := range c.works {
		p.limiters = append(p.limiters, &c.gates.gateFor(g.host, w).shared)
	}
	ready := g.join(p, c.gates.weightOf(c.Login.Namespace))
	// Release the suspended request only after p is at the front of the queue, so that no other request can take its
	// connection.
	parked.Leave()
	if ready == nil {
		if p.err != nil {
			return nil, p.err
		}
		return p, nil
	}
	if p.declines() {
		s.class.declined.Store(true)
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

// await blocks until the request is admitted or rejected, or ctx is done. If the request depends on a preceding check
// of its file and was queued for a long time, await repeats the check.
func (p *Pass) await(ctx context.Context, followsCheck bool) error {
	// A low rate limit or a Retry-After header can keep a request queued for minutes, far longer than its timeout.
	// Suspend the timers of all enclosing contexts, or the request would time out and use up a retry without being
	// sent. See TestWaitingIsNoTimeout.
	for t := scopeOf(ctx).timer; t != nil; t = t.outer {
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
		if l.waiting == 0 {
			l.siblings.stopWaiting()
		}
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

// Waited returns how long the request was queued.
func (p *Pass) Waited() time.Duration {
	if p == nil {
		return 0
	}
	return p.began.Sub(p.arrived)
}

// Report records the outcome of the request.
func (p *Pass) Report(outcome hostlimit.Outcome) { p.report(hostlimit.Event{Outcome: outcome}) }

// HalveConnections reports that a request started at the given time probably failed because the login had too many
// connections. Requests started before the limits were last lowered are ignored, so that simultaneous failures halve
// the limit only once.
func (p *Pass) HalveConnections(began time.Time) {
	if p == nil || p.request.Multiplexed {
		return
	}
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	if l := p.login; !began.Before(l.learner.Lowered) {
		l.limitsConns = false // the server has rejected requests, so each stream counts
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
	if p.served && !p.call.Writes {
		p.login.history.addAnswer(p.Latency())
	}
	e.Began = p.began
	e.Now = time.Now()
	e.InUse = len(p.login.holders)
	p.connsAtResponse = e.InUse
	// Report the load that the server saw, which is the larger of the connection counts at admission and at response
	// time. For a "too many connections" error, use only the latter. The count then becomes the new limit, and the
	// count at admission may include requests that were later rejected.
	if e.Outcome != hostlimit.TooManyConnections {
		e.InUse = max(e.InUse, p.connsAtStart)
	}
	// Buckets allow bursts of requests, so there is no need for a delay between the requests for a single file.
	if !g.host.IsBucket() {
		p.login.spacing = p.login.spacing.After(e)
	}
	g.learn(p.login, e)
	g.dispatch(e.Now)
}

// Park finishes a request but reserves its connection for a later one; see [Request.Continues]. The caller must still
// call [Pass.Leave].
func (p *Pass) Park() {
	if p == nil {
		return
	}
	p.markUnread()
	p.gate.all.mu.Lock()
	stated := slices.ContainsFunc(p.limiters, func(l *limiter) bool { return l.Stated })
	p.gate.all.mu.Unlock()
	// An SFTP file stays open between ranges, so its connection remains in use. Release its slot anyway, except in two
	// cases. If the user configured a connection limit, the next queued request would exceed it
	// (TestParkedRequestPassesItsPlaceOn). If the slot is an extra one beyond a congestion window, it would be granted
	// to one file after another, and all of them would keep running.
	if !stated && p.loan == (loan{}) {
		p.Leave()
	}
}

// Leave releases the request's connection. It may be called repeatedly.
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
