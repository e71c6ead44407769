package admission

import (
	"cmp"
	"container/heap"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/record"
	"godwit/internal/hostgate"
	"godwit/transfer/hostlimit"
	"godwit/transfer/namespace"
)

// scheduler decides which waiting jobs run. It has no clock and sends no messages; the slots actor
// provides both.
type scheduler struct {
	slots int
	// elastic is [Config.Elastic].
	elastic bool
	policy
	// namespaces has the settings of all namespaces, tenants the state of those with jobs here.
	namespaces namespace.Directory
	tenants    map[string]*tenant
	// refreshed is the time of the last call of refreshTenants.
	refreshed time.Time
	// leases are the connections to hosts that coordinators granted to this node.
	leases map[string]hostLease
	// In a cluster, a host's coordinator is asked before the host's first job runs. asked has the time
	// of each such request, and toAsk has the hosts whose requests are still to be sent.
	asked map[string]time.Time
	toAsk []string
	// gates enforce the leases. enforced has what each gate was given, and examined is the time of the last
	// call of examineGates.
	gates    *hostgate.Gates
	enforced map[string]allowance
	examined time.Time
	// unneeded are hosts for which this node may have a lease that no job needs.
	unneeded []string
	// quotaDemands are the demands for quotas to send now.
	quotaDemands []demand
	// Jobs that are not running are in one of four places: waiting if they need a slot, blocked if
	// they wait for their host, delayed if their start time is in the future, and held if their
	// shard is moving.
	waiting *queue
	blocked map[string]*queue
	delayed *waiters
	held    map[int]*waiters
	byID    map[string]*waiter
	running map[string]*grant
	// sharing has the running jobs that are not narrow.
	sharing map[string]*grant
	// These maps are keyed by host. perHost counts the running jobs, queued counts the jobs that
	// wait for a slot or a connection, and connections counts the connections that running jobs may
	// have open.
	perHost, queued, connections map[string]int
	// queuedIn counts the queued jobs by shard.
	queuedIn map[int]int
	// queuedSizes has the queued jobs whose requests have a size.
	queuedSizes map[*waiter]int
	// busy has the pauses that each host has asked for, and loginKey is the key of their pseudonyms.
	busy     map[string]pauses
	loginKey func() []byte
	outages  outages
	// inClass counts the running jobs, and lightLimit is the current limit for the light ones.
	inClass    [classes]int
	lightLimit int
	// These maps are keyed by host too. slotsOf counts the jobs with a slot, pending those without a response, and
	// large the large transfers. quick is the credit for the small transfers that have ended lately.
	slotsOf, pending, large, quick map[string]int
	// noRoom has the hosts whose jobs are blocked by [scheduler.mayStart], each with the first such job.
	noRoom map[string]*Request
	freed  freedSlots
	// ceilings counts, by host, the running jobs that cannot use any number of connections.
	ceilings map[string]map[ceiling]int
	// meanSize is the average size of recent jobs in bytes, and sized is the number of those jobs.
	meanSize, sized int64
}

// freedSlots counts the slots that jobs of high and of other priority have freed.
type freedSlots struct{ high, other int }

// waiter is a waiting job. The field in is the heap that holds it, and index is its position there;
// queue is the queue that the heap is part of, or nil.
type waiter struct {
	request Request
	tenant  *tenant
	shard   int
	// login is the pseudonym of the request's login.
	login string
	// retryAt is the NotBefore with which the request came, which is zero unless an attempt has failed.
	retryAt time.Time
	// since is when the job began to wait for a slot.
	since time.Time
	index int
	in    *waiters
	queue *queue
}

// hostLease is a limit that expires.
type hostLease struct {
	connections int
	rate        float64
	// stated has the limits that the coordinator has divided.
	stated  hostlimit.Limits
	expires time.Time
	// surplus lists the namespaces that use more than their share across the cluster while another
	// namespace uses less than its own. exceededSince is when this node began to run more jobs than
	// the lease allows while there was such a surplus.
	surplus       []string
	exceededSince time.Time
}

func newScheduler(slots, hostConnections int) *scheduler {
	return &scheduler{
		slots:       slots,
		policy:      policy{hostConnections: hostConnections, nodeConnections: hostlimit.MaxConnections, nodes: 1, members: 1},
		gates:       hostgate.New(),
		enforced:    map[string]allowance{},
		namespaces:  namespace.Fixed{},
		tenants:     map[string]*tenant{},
		byID:        map[string]*waiter{},
		running:     map[string]*grant{},
		busy:        map[string]pauses{},
		perHost:     map[string]int{},
		queued:      map[string]int{},
		connections: map[string]int{},
		queuedIn:    map[int]int{},
		queuedSizes: map[*waiter]int{},
		pending:     map[string]int{},
		quick:       map[string]int{},
		large:       map[string]int{},
		slotsOf:     map[string]int{},
		sharing:     map[string]*grant{},
		ceilings:    map[string]map[ceiling]int{},
		noRoom:      map[string]*Request{},
		leases:      map[string]hostLease{},
		asked:       map[string]time.Time{},
		waiting:     newQueue(),
		blocked:     map[string]*queue{},
		delayed:     &waiters{before: byTime},
		held:        map[int]*waiters{},
	}
}

// add queues a job, replacing any earlier request. A running job keeps its slot, unless the request
// comes from a different actor, which means that the slot's actor has ended.
func (s *scheduler) add(w Request) {
	if has, ok := s.running[w.ID]; ok && has.ReplyTo.Equal(w.ReplyTo) {
		return
	}
	s.remove(w.ID)
	e := &waiter{request: w, tenant: s.join(w.ID), shard: record.ShardOf(w.ID), login: pseudonym(s.loginKey, w.Login)}
	e.retryAt = w.NotBefore
	s.byID[w.ID] = e
	s.postpone(e)
}

// askedBy reports whether an actor made the request of a job.
func (s *scheduler) askedBy(id string, requester *actor.PID) bool {
	if e, ok := s.byID[id]; ok {
		return e.request.ReplyTo.Equal(requester)
	}
	w, ok := s.running[id]
	return ok && w.ReplyTo.Equal(requester)
}

// remove removes a job and reports whether it was running.
func (s *scheduler) remove(id string) bool {
	if e, ok := s.byID[id]; ok {
		s.drop(e)
		// This job was unblocked to use a free connection. Offer that connection to another job.
		s.unblock(e.request.Host, time.Now())
		s.unneeded = append(s.unneeded, e.request.Host)
		s.forgetIfUnused(e.request.Host)
		s.leave(e.tenant)
	}
	w, ok := s.running[id]
	if !ok {
		return false
	}
	delete(s.running, id)
	delete(s.sharing, id)
	s.countSlot(w, -1)
	s.leaveHost(w)
	s.noteEnd(w, time.Now())
	s.unblockAll(time.Now())
	s.leave(w.tenant)
	if w.high() {
		s.freed.high++
	} else {
		s.freed.other++
	}
	return true
}

// countSlot counts a slot that a job takes (1) or frees (-1).
func (s *scheduler) countSlot(g *grant, n int) {
	t := g.tenant
	t.running += n
	s.countClass(g, n)
	if g.high() {
		t.runningHigh += n
	}
	t.usage.add(g.path(), n)
	s.waiting.reorder(g, n > 0)
	for _, q := range s.blocked {
		q.reorder(g, n > 0)
	}
}

// drop removes a waiting job.
func (s *scheduler) drop(e *waiter) {
	delete(s.byID, e.request.ID)
	if e.in != s.delayed {
		s.countQueued(e, -1)
	}
	if e.queue == nil {
		heap.Remove(e.in, e.index)
		return
	}
	e.queue.remove(e)
	if q := s.blocked[e.request.Host]; q != nil && q.Len() == 0 {
		delete(s.blocked, e.request.Host)
	}
}

// postpone delays a job until its NotBefore time.
func (s *scheduler) postpone(e *waiter) { heap.Push(s.delayed, e) }

// countQueued counts a job that begins (1) or ceases (-1) to wait for a slot or a connection.
func (s *scheduler) countQueued(e *waiter, n int) {
	addCount(s.queued, e.request.Host, n)
	addCount(s.queuedIn, e.shard, n)
	if e.request.Size > 0 {
		addCount(s.queuedSizes, e, n)
	}
	e.tenant.countQueued(e, n)
}

// block makes a job wait for its host.
func (s *scheduler) block(e *waiter) {
	q := s.blocked[e.request.Host]
	if q == nil {
		q = newQueue()
		s.blocked[e.request.Host] = q
	}
	q.push(e)
}

// unblock lets the first blocked job of a host wait for a slot again, if the host has a free
// connection. The other jobs stay blocked, because their order depends on the slots in use.
func (s *scheduler) unblock(host string, now time.Time) {
	q := s.blocked[host]
	if q == nil || s.noRoom[host] != nil || s.connections[host] >= s.limit(host, now) {
		return
	}
	t := q.choose(func(t *tenant) (int, bool) { return t.hosts[host].open, !t.capped() && s.hasConnection(t, host, now) })
	if t == nil {
		return
	}
	s.waiting.push(q.pop(t, s.highDominates(t)))
	if q.Len() == 0 {
		delete(s.blocked, host)
	}
}

// highDominates reports whether a namespace's high-priority jobs have at least half of the slots
// available to the namespace, given its quota and the other namespaces.
func (s *scheduler) highDominates(t *tenant) bool {
	return 2*t.runningHigh >= min(t.limit, s.slots-(len(s.running)-t.running))
}

// unblockAll calls unblock for every host. Leases may have expired, or a slot was taken or freed, which
// can make another blocked job the first of its host.
func (s *scheduler) unblockAll(now time.Time) {
	for host := range s.blocked {
		s.unblock(host, now)
	}
}

// limit returns how many connections this node may open to a host.
func (s *scheduler) limit(host string, now time.Time) int {
	return min(s.allowance(host, now).connections, s.affordable(len(s.perHost)))
}

// admit removes the jobs that may run now from the queue and returns them, best first.
func (s *scheduler) admit(now time.Time) []Request {
	for s.delayed.Len() > 0 && !s.delayed.all[0].request.NotBefore.After(now) {
		e := heap.Pop(s.delayed).(*waiter)
		e.since = now
		s.countQueued(e, 1)
		s.waiting.push(e)
	}
	for host, r := range s.noRoom {
		if s.mayStart(r) {
			delete(s.noRoom, host)
			s.unblock(host, now)
		}
	}
	s.refreshTenants(now)
	var out []Request
	asked := s.unanswered(now)
	for asked+len(s.toAsk) < s.slots {
		t := s.waiting.choose(func(t *tenant) (int, bool) { return t.running, !t.capped() })
		if t == nil {
			break
		}
		e := s.waiting.of[t].next(s.highDominates(t))
		if !s.hasSlot() && !s.hasLightRoom() && !s.deservesSlot(e.request.Host) {
			break
		}
		s.waiting.remove(e)
		switch host := e.request.Host; {
		case s.held[e.shard] != nil:
			heap.Push(s.held[e.shard], e)
		case s.notBefore(e).After(now):
			e.request.NotBefore = s.notBefore(e)
			s.countQueued(e, -1)
			s.unneeded = append(s.unneeded, host)
			s.postpone(e)
		case !s.mayStart(&e.request):
			s.noRoom[host] = cmp.Or(s.noRoom[host], &e.request)
			s.block(e)
			continue
		case s.mustAsk(host, now) || !s.hasConnection(t, host, now):
			s.block(e)
			continue
		default:
			s.start(e, now)
			out = append(out, e.request)
			s.noteCapped(t, now)
			s.unblockAll(now)
			continue
		}
		s.unblock(e.request.Host, now)
	}
	return out
}

// notBefore returns the time until which a job must leave its host alone.
func (s *scheduler) notBefore(e *waiter) time.Time {
	paused := s.pausedUntil(e)
	if held := s.outages.heldUntil(e); held.After(paused) {
		return held
	}
	return paused
}

// start runs a job that has left the queue.
func (s *scheduler) start(e *waiter, now time.Time) {
	delete(s.byID, e.request.ID)
	s.expirePauses(e.request.Host, now)
	s.countQueued(e, -1)
	g := &grant{
		Request:   e.request,
		tenant:    e.tenant,
		shard:     e.shard,
		since:     now,
		announced: &ConnectionsChanged{},
		wanted:    1,
		narrow:    s.crowded() && s.mayBeLight(&e.request),
	}
	if !s.hasSlot() && s.mayStartLight(&g.Request) {
		g.class = light
	}
	if !g.narrow {
		s.sharing[g.ID] = g
	}
	s.outages.started(g.Host, now)
	s.running[g.ID] = g
	s.countHost(g, 1)
	s.pending[g.Host]++
	s.setOpen(g, 1)
	s.countSlot(g, 1)
	s.serve(g.tenant)
}

// next returns the time of the next delayed job, zero if there is none.
func (s *scheduler) next() time.Time {
	if s.delayed.Len() == 0 {
		return time.Time{}
	}
	return s.delayed.all[0].request.NotBefore
}

// explain returns why a job waits, "" if it does not.
func (s *scheduler) explain(id string, now time.Time) string {
	e, ok := s.byID[id]
	switch {
	case !ok:
		return ""
	case s.pausedUntil(e).After(now):
		why := "the origin " + e.request.Host + " asked for no requests until " + s.pausedUntil(e).UTC().Format(time.RFC3339)
		if e.login != anonymous && s.pausedUntil(e).After(s.busy[e.request.Host][everyone]) {
			why += " from this login or remote"
		}
		return why
	case s.outages.heldUntil(e).After(now):
		return "the host " + e.request.Host + " does not respond, so its transfers try one at a time"
	case e.request.NotBefore.After(now):
		return Delayed(e.request.NotBefore)
	case s.held[e.shard] != nil:
		return "the transfer is moving to another node"
	case e.tenant.capped():
		return e.tenant.whyCapped()
	case !s.mayStart(&e.request):
		return "all slots of this node are in use" + e.tenant.whyBehind(e.tenant.running, len(s.running))
	case !s.hasConnection(e.tenant, e.request.Host, now):
		return s.whyNoConnection(e.tenant, e.request.Host, now)
	}
	return AboutToRun
}

// AboutToRun is the explanation for a job that nothing holds back.
const AboutToRun = "the transfer is about to run"

// Delayed returns the explanation for a job that is retried later.
func Delayed(until time.Time) string {
	return "the transfer waits until " + until.UTC().Format(time.RFC3339) + " before the next attempt"
}

// before orders waiters by rank. Jobs that were started before come first, because they hold
// storage.
func (w *waiter) before(o *waiter) bool {
	a := w.rank()
	b := o.rank()
	if !a.Equal(b) {
		return a.Before(b)
	}
	return w.request.ID < o.request.ID
}

func byTime(w, o *waiter) bool { return w.request.NotBefore.Before(o.request.NotBefore) }

// startedBonus is the head start in rank for a job that was started before. It is larger than the
// difference between the ranks of low and default priority.
const startedBonus = time.Hour

func (w *waiter) rank() time.Time {
	if w.request.Started {
		return w.request.Rank.Add(-startedBonus)
	}
	return w.request.Rank
}

// waiters is a container/heap in the order of before.
type waiters struct {
	all    []*waiter
	before func(a, b *waiter) bool
}

func (h *waiters) Len() int           { return len(h.all) }
func (h *waiters) Less(i, j int) bool { return h.before(h.all[i], h.all[j]) }

func (h *waiters) Swap(i, j int) {
	h.all[i], h.all[j] = h.all[j], h.all[i]
	h.all[i].index = i
	h.all[j].index = j
}

func (h *waiters) Push(x any) {
	e := x.(*waiter)
	e.in = h
	e.index = len(h.all)
	h.all = append(h.all, e)
}

func (h *waiters) Pop() any {
	last := len(h.all) - 1
	e := h.all[last]
	h.all[last] = nil
	h.all = h.all[:last]
	return e
}
