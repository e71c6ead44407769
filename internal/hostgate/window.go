package hostgate

import (
	"cmp"
	"context"
	"net"
	"slices"
	"time"

	"godwit/internal/congestion"
)

const (
	// sampleInterval is the minimum time between two samples of socket statistics. Reading them takes a system call per
	// socket, so the interval is also at least socketInterval times the number of sockets.
	sampleInterval = checkInterval / 2
	socketInterval = time.Millisecond
	// unreadAfter is how long a response body must go unread before its request stops counting against the congestion
	// windows.
	unreadAfter = time.Second
	// unansweredAfter is how long a read may wait for a response from a slow or dead server before it stops counting
	// against the congestion windows.
	unansweredAfter = 3 * time.Second
	// waitingRoomGrowth is added to [hostWindow.waitingRoom] after each small response from a slow server. Such reads
	// barely use the network, so more of them can be allowed at once.
	waitingRoomGrowth = 2
	// strainMemory is how long a host is considered congested after packet loss or queuing delay.
	strainMemory = 3 * time.Second
	// windowLoanAfter is how long the node's congestion window must be filled by the same requests before an extra slot
	// is granted. The time doubles with each extra slot in use.
	windowLoanAfter = 5 * time.Second
	// largeFileAfter is how long a request must run before it is assumed to be for a large file, which makes it easier
	// for other requests to get an extra slot. Medium-sized files finish sooner even on a slow link, and extra requests
	// would only delay them.
	largeFileAfter = 30 * time.Second
)

// nodeWindow is the congestion window that all hosts share. A nil nodeWindow admits every request.
type nodeWindow struct {
	congestion.Window
	nearest congestion.Nearest
	// requests is the number of requests that are using the network link: the sum of [hostWindow.requests] over all
	// hosts. loans counts the extra slots granted because the window stayed full for a long time. overtakers counts the
	// extra slots granted by [nodeWindow.mayOvertake].
	requests, loans, overtakers int
	// waiting holds the gates that are waiting for room in the congestion window, in arrival order. turn, if not nil,
	// is a gate that may admit one request ahead of them.
	waiting []*gate
	turn    *gate
	// moved is used to tell how long the congestion window has been stuck. It is the last time that a request took a
	// regular slot or a long-running request finished. lent is the last time that an extra slot was granted.
	moved, lent time.Time
	nextSample  time.Time
}

// hostWindow is the congestion window of one host.
type hostWindow struct {
	congestion.Window
	path congestion.Path
	// holders are the admitted requests, including multiplexed ones. requests counts those that are currently using the
	// network link, and therefore count against the window.
	holders  []*Pass
	requests int
	// waitingRoom is the number of reads that may wait for a response without counting against the congestion windows.
	waitingRoom int
	// inLine is set while the gate is in [nodeWindow.waiting].
	inLine bool
	// strained is the last time that a connection had packet loss or queuing delay. heldBack is the last time that
	// other hosts had filled the node's window, so that no request to this host could run; see [Usage.HeldBack].
	strained, heldBack time.Time
}

// loan records why a request was allowed to exceed the congestion windows: the host's or node's window granted it an
// extra slot, or it was allowed ahead of other jobs.
type loan struct{ fromHost, fromNode, overtakes bool }

// ForLookup returns a context for list and stat requests, which do not compete with downloads in the congestion
// windows.
func ForLookup(ctx context.Context) context.Context {
	return withScope(ctx, func(s *scope) { s.isLookup = true })
}

// EnableWindow enables congestion control, which limits concurrent requests to what the network link can carry. It must
// be called before the first request.
func (gs *Gates) EnableWindow() {
	gs.window = &nodeWindow{Window: congestion.NewWindow(time.Now()), nearest: congestion.Nearest{}}
}

// TrackDial includes a new connection in the congestion measurements, if it is opened for a request that passed a gate.
// Call it before dialing, and call done with the connection, or with nil if the dial failed.
func TrackDial(ctx context.Context) (done func(net.Conn)) {
	p := Latest(ctx)
	if p == nil || p.gate.all.window == nil {
		return func(net.Conn) {}
	}
	g := p.gate
	g.all.mu.Lock()
	defer g.all.mu.Unlock()
	g.window.path.BeginDial()
	return func(conn net.Conn) {
		g.all.mu.Lock()
		defer g.all.mu.Unlock()
		g.window.path.EndDial(congestion.SocketOf(conn))
	}
}

// sample updates the congestion windows of the node and of all active hosts, unless they were updated recently.
func (w *nodeWindow) sample(gs *Gates, now time.Time) {
	if w == nil || now.Before(w.nextSample) {
		return
	}
	var total congestion.Sample
	var settled float64
	var strainedHosts, sockets int
	for _, g := range gs.gates {
		h := &g.window
		if len(h.holders)+len(g.queue) > 0 {
			sample := h.path.Sample(w.nearest, now)
			load, multiplexed := w.loadOf(h, now)
			h.Update(now, sample, load)
			total = total.Plus(sample)
			settled += load.Settled + multiplexed
			sockets += h.path.Sockets()
			if sample.Losses+sample.Queued > 0 {
				h.strained = now
			}
		}
		if now.Sub(h.strained) < strainMemory {
			strainedHosts++
		}
	}
	w.nextSample = now.Add(max(sampleInterval, time.Duration(sockets)*socketInterval))
	// If only one host shows congestion, the bottleneck may be on its side of the network. Shrink only that host's
	// window, not the node's.
	w.Update(now, total, congestion.Load{Requests: w.requests, Settled: settled, Elsewhere: strainedHosts < 2})
}

// loadOf determines which of a host's requests are using the network link, and returns the load with which to update
// the host's congestion window. Multiplexed requests may only be waiting for a login, so they should grow the node's
// window but not the host's. Their share of [congestion.Load.Settled] is therefore returned separately.
func (w *nodeWindow) loadOf(h *hostWindow, now time.Time) (load congestion.Load, multiplexed float64) {
	settleTime := h.path.SettleTime()
	room := h.waitingRoom
	for _, p := range h.holders {
		age := now.Sub(p.began)
		unanswered := !p.call.Writes && p.answered.IsZero()
		if unanswered && age < max(unansweredAfter, settleTime) {
			unanswered = room > 0
			room--
		}
		w.setUsesLink(p, !unanswered && !p.isIdleSince(now.Add(-unreadAfter)))
		switch {
		case !p.usesLink || age < settleTime:
		case p.request.Multiplexed:
			multiplexed += 1 / settleTime.Seconds()
		default:
			load.Settled += 1 / settleTime.Seconds()
		}
	}
	load.Requests = h.requests
	return load, multiplexed
}

func (w *nodeWindow) setUsesLink(p *Pass, usesLink bool) {
	if p.usesLink == usesLink {
		return
	}
	p.usesLink = usesLink
	change := -1
	if usesLink {
		change = 1
	}
	w.requests += change
	p.gate.window.requests += change
}

// allows reports whether the congestion windows have room for a request. If only the node's window is full, it adds the
// gate to that window's waiting list.
func (w *nodeWindow) allows(p *Pass, now time.Time) bool {
	p.skipped = p.skipsWindow()
	if w == nil || p.skipped {
		return true
	}
	g := p.gate
	h := &g.window
	competes := slices.ContainsFunc(h.holders, p.competesWith)
	exceedsHost := competes && h.requests >= h.Size()
	hasTurn := w.hasRoom() && (w.turn == g || len(w.waiting) == 0)
	if competes && (exceedsHost || !hasTurn) && w.mayOvertake(p, now) {
		p.loan = loan{overtakes: true}
		p.skipped = true
		return true
	}
	if exceedsHost && !p.mayBorrow(now) {
		return false
	}
	if hasTurn {
		p.loan = loan{fromHost: exceedsHost}
		return true
	}
	// Large files can fill the congestion window for hours and must not block all other requests, so grant extra slots.
	// A request that competes with similar running requests may take only the first extra slot, or queues of large
	// files would take them all.
	if w.mayLend(now) && (!competes || (w.loans == 0 && p.mayBorrow(now))) {
		p.loan = loan{fromHost: competes, fromNode: true}
		return true
	}
	if !h.inLine {
		h.inLine = true
		w.waiting = append(w.waiting, g)
	}
	if len(h.holders) == 0 {
		h.heldBack = now
	}
	return false
}

// skipsWindow reports whether a request is exempt from waiting for the congestion windows, because it is urgent,
// continues a request that was already admitted, or depends on a check that cannot be repeated.
func (p *Pass) skipsWindow() bool {
	outer := p.call.outer
	isNested := outer != nil && outer.latest.Load().state == admitted
	if p.class >= Urgent || p.continues || isNested {
		return true
	}
	return p.check != nil && p.check.repeat == nil
}

// competesWith reports whether two requests to a host have the same login and kind (read, write or lookup). A request
// that competes with no other may exceed a congestion window, so that listings do not wait for transfers and namespaces
// do not wait for each other.
func (p *Pass) competesWith(other *Pass) bool {
	return p.login == other.login && p.call.Writes == other.call.Writes && p.isLookup == other.isLookup
}

// mayBorrow reports whether a request may exceed a congestion window even though similar requests are running. Those
// must all be long-running and none may hold an extra slot, so that a queue of large files exceeds the window by only
// one request.
func (p *Pass) mayBorrow(now time.Time) bool {
	for _, other := range slices.Backward(p.gate.window.holders) {
		isRecent := !other.skipped && now.Sub(other.began) < largeFileAfter
		if p.competesWith(other) && (isRecent || other.loan.fromHost) {
			return false
		}
	}
	return p.class != Extra
}

func (w *nodeWindow) hasRoom() bool { return w.requests < w.Size() }

// mayLend reports whether to admit a request beyond the full congestion window, because the same requests have been
// occupying it for a long time. If those are large files, an extra slot that was released can be granted again
// immediately.
func (w *nodeWindow) mayLend(now time.Time) bool {
	stuck := now.Sub(w.moved)
	isDue := stuck >= largeFileAfter || now.Sub(w.lent)>>w.loans >= windowLoanAfter
	return !w.hasRoom() && isDue && stuck>>w.loans >= windowLoanAfter
}

// serve distributes the node window's free capacity to the waiting gates, starting with the one that has the fewest
// requests.
func (w *nodeWindow) serve(now time.Time) {
	for w != nil && len(w.waiting) > 0 && w.hasRoom() {
		g := slices.MinFunc(w.waiting, func(a, b *gate) int { return cmp.Compare(a.window.requests, b.window.requests) })
		w.waiting = slices.DeleteFunc(w.waiting, func(other *gate) bool { return other == g })
		g.window.inLine = false
		w.turn = g
		g.scan(now)
		w.turn = nil
	}
}

func (w *nodeWindow) admit(p *Pass, now time.Time) {
	if w == nil {
		return
	}
	w.turn = nil
	if p.loan.overtakes {
		w.overtakers++
	}
	if p.loan.fromNode {
		w.loans++
		w.lent = now
	} else if !p.skipped {
		w.moved = now
	}
	w.setUsesLink(p, true)
	p.gate.window.holders = append(p.gate.window.holders, p)
}

func (w *nodeWindow) release(p *Pass, now time.Time) {
	if w == nil {
		return
	}
	w.sample(p.gate.all, now)
	h := &p.gate.window
	if p.served {
		h.Complete(h.requests)
		w.Complete(w.requests)
		h.resizeWaitingRoom(p, now)
	}
	if p.loan.overtakes {
		w.overtakers--
	}
	if p.loan.fromNode {
		w.loans--
	}
	// A long-running request has finished, so restart the delay before an extra slot may be granted. If its slot were
	// granted again immediately, the number of requests would never drop back to the window size.
	if !p.skipped && now.Sub(p.began) >= windowLoanAfter {
		w.moved = now
	}
	w.setUsesLink(p, false)
	h.holders = slices.DeleteFunc(h.holders, func(other *Pass) bool { return other == p })
}

// resizeWaitingRoom adjusts waitingRoom after a successful request. Reads that spend most of their time waiting for a
// slow server and then finish within a few round trips barely use the network link, so allowing more of them is
// harmless even if another program is saturating it.
func (h *hostWindow) resizeWaitingRoom(p *Pass, now time.Time) {
	switch {
	case p.call.Writes:
	case now.Sub(p.answered) > h.path.SettleTime():
		h.waitingRoom /= 2
	case p.answered.Sub(p.began) > h.path.ResponseTime():
		h.waitingRoom = min(h.waitingRoom+waitingRoomGrowth, max(h.waitingRoom, waitingRoomGrowth*len(h.holders)))
	}
}

// isCongested reports whether congestion keeps a gate from admitting more requests.
func (w *nodeWindow) isCongested(g *gate) bool {
	if w == nil {
		return false
	}
	h := &g.window
	limitedByNode := h.inLine && w.Congested()
	limitedByHost := h.requests >= h.Size() && h.Congested()
	return limitedByNode || limitedByHost
}

// linkIsFull reports whether the link to the host is so busy that it can delay any response, and silence a connection
// for many seconds.
func (g *gate) linkIsFull(now time.Time) bool {
	w := g.all.window
	w.sample(g.all, now) // nothing else does while no request begins or ends
	return w != nil && (w.Recovering() || g.window.Recovering())
}

// LinkIsFull reports whether congestion may explain why a connection from [Pass.AwaitConn] is silent.
func (c *Conn) LinkIsFull() bool {
	c.all.mu.Lock()
	defer c.all.mu.Unlock()
	return c.gate.linkIsFull(time.Now())
}
