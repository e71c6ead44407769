package admission

import (
	"cmp"
	"container/heap"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/record"
	"godwit/internal/hostgate"
	"godwit/internal/invariants"
	"godwit/transfer/hostlimit"
	"godwit/transfer/namespace"
)

// scheduler decides which waiting jobs to run. It does not set timers or send messages; the slots actor does both.
type scheduler struct {
	slots int
	// elastic allows the concurrency limit to be exceeded for small transfers, and for the first job of a host that has
	// none running.
	elastic bool
	// maxFiles is [Config.MaxFiles].
	maxFiles int
	policy
	// namespaces provides the settings of all namespaces. byNamespace holds the state of those with jobs on this node.
	namespaces            namespace.Directory
	byNamespace           map[string]*namespaceState
	namespacesRefreshedAt time.Time
	hosts                 hostSet // every host with a job, a lease or a pause
	// These sets hold the hosts that are in use, that have jobs holding slots, and that have blocked jobs. They are
	// maintained by reindex. Hot paths iterate over them rather than over all hosts, of which a URL list may contain
	// 100,000.
	inUse, withSlots, blockedHosts hostSet
	// hostsToLease lists the hosts for which a lease must be requested immediately.
	hostsToLease      []string
	limiters          *hostgate.Gates // enforce the per-host limits on each request
	limitersCheckedAt time.Time       // when limiters was last scanned
	// maybeIdleHosts lists the hosts whose leases may no longer be needed.
	maybeIdleHosts []string
	// quotaDemands holds the quota requests to send immediately.
	quotaDemands []demand
	// A job that is not running is either in its host's queue or in one of the queues below.
	waiting   *queue           // jobs waiting for a slot
	overLimit *queue           // jobs that wait because of maxFiles
	delayed   *waiters         // jobs waiting for their start time
	migrating map[int]*waiters // jobs whose shard is moving to another node
	byID      map[string]*waiter
	running   map[string]*runningJob
	// multiConnJobs holds the running jobs that may open more than one connection.
	multiConnJobs map[string]*runningJob
	// queuedIn counts the queued jobs by shard.
	queuedIn map[int]int
	// queuedSizes holds the queued jobs whose size is known.
	queuedSizes map[*waiter]int
	// loginKey returns the HMAC key used to hash credentials before they are sent to other nodes.
	loginKey      func() []byte
	breakers      *breakers
	lists         lists
	inClass       [classes]int // number of running jobs in each class
	slotlessLimit int          // how many small transfers may currently exceed the concurrency limit
	freed         freedSlots
	// meanSize is the average size of recent jobs in bytes, computed over sizeSamples jobs.
	meanSize, sizeSamples int64
	checker               invariants.Checker
}

// freedSlots counts the slots released by high-priority jobs and by all other jobs.
type freedSlots struct{ high, other int }

// waiter is a job that is waiting to run.
type waiter struct {
	request Request
	ns      *namespaceState
	host    *hostState
	shard   int
	// login is the hash of the request's credentials.
	login string
	// retryAt is when the job's backoff ends. It is zero unless a previous attempt failed.
	retryAt time.Time
	// arrived is when the request was received.
	arrived time.Time
	// since is when the job started waiting for a slot.
	since time.Time
	index int
	in    *waiters
	queue *queue
}

// hostLease is this node's time-limited share of a host's limits.
type hostLease struct {
	connections int
	rate        float64
	// configured holds the user's limits for the host at the time the lease was granted, so that a later change can be
	// detected.
	configured    hostlimit.Limits
	expires       time.Time
	overShare     []string  // namespaces that use more than their fair share at another's expense
	exceededSince time.Time // when this node began to exceed the lease while overShare was not empty
}

func newScheduler(slots, hostConnections int) *scheduler {
	return &scheduler{
		slots:         slots,
		policy:        policy{hostConnections: hostConnections, nodeConnections: hostlimit.MaxConnections, nodes: 1, members: 1},
		limiters:      hostgate.New(),
		namespaces:    namespace.Fixed{},
		byNamespace:   map[string]*namespaceState{},
		hosts:         hostSet{},
		inUse:         hostSet{},
		withSlots:     hostSet{},
		blockedHosts:  hostSet{},
		byID:          map[string]*waiter{},
		running:       map[string]*runningJob{},
		multiConnJobs: map[string]*runningJob{},
		queuedIn:      map[int]int{},
		queuedSizes:   map[*waiter]int{},
		waiting:       newQueue(),
		overLimit:     newQueue(),
		delayed:       &waiters{before: byTime},
		migrating:     map[int]*waiters{},
		breakers:      newBreakers(),
		lists:         newLists(),
	}
}

// add queues a job, replacing any earlier request for it.
func (s *scheduler) add(w Request) {
	// Ignore a duplicate request from the same actor. A request from a different actor means that the job was restarted
	// and needs a new slot.
	if has, ok := s.running[w.ID]; ok && has.ReplyTo.Equal(w.ReplyTo) {
		return
	}
	s.remove(w.ID)
	e := &waiter{request: w, ns: s.addToNamespace(w.ID), host: s.host(w.Host), shard: record.ShardOf(w.ID)}
	e.login = hashCredentials(s.loginKey, w.Login)
	e.retryAt = w.NotBefore
	e.arrived = time.Now()
	s.capBackoff(e, e.arrived)
	e.host.jobs++
	s.reindex(e.host)
	s.byID[w.ID] = e
	s.postpone(e)
}

// requestedBy reports whether the job was queued by the given actor.
func (s *scheduler) requestedBy(id string, requester *actor.PID) bool {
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
		// This job may have been next in line for a free connection, so offer that connection to another job.
		s.unblock(e.host, time.Now())
		s.maybeIdleHosts = append(s.maybeIdleHosts, e.request.Host)
		s.forgetJob(e.host)
		s.removeFromNamespace(e.ns)
	}
	w, ok := s.running[id]
	if !ok {
		return false
	}
	delete(s.running, id)
	delete(s.multiConnJobs, id)
	s.countSlot(w, -1)
	s.leaveHost(w)
	s.recordCompletion(w, time.Now())
	if b := s.breakers.byKey[w.breakerKey()]; b != nil {
		b.keepUntil = latest(b.keepUntil, time.Now().Add(forgetAfter))
	}
	s.forgetJob(w.host)
	s.unblockAll(time.Now())
	s.removeFromNamespace(w.ns)
	if w.high() {
		s.freed.high++
	} else {
		s.freed.other++
	}
	return true
}

// forgetJob updates a host's counters after one of its jobs is removed.
func (s *scheduler) forgetJob(h *hostState) {
	h.jobs--
	if h.running == 0 && h.queued == 0 {
		h.smallFileCredit = 0
	}
	s.reindex(h)
}

// countSlot updates the counters when a job acquires (n = 1) or releases (n = -1) a slot.
func (s *scheduler) countSlot(g *runningJob, n int) {
	t := g.ns
	t.running += n
	s.countClass(g, n)
	if g.high() {
		t.runningHigh += n
	}
	t.usage.add(g.path(), n)
	s.waiting.reorder(g, n > 0)
	s.overLimit.reorder(g, n > 0)
	for _, h := range s.blockedHosts {
		if h.blocked != nil {
			h.blocked.reorder(g, n > 0)
		}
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
	s.dropEmptyQueue(e.host)
}

// postpone delays a job until its NotBefore time.
func (s *scheduler) postpone(e *waiter) { heap.Push(s.delayed, e) }

// countQueued updates the counters when a job starts (n = 1) or stops (n = -1) waiting for a slot or connection.
func (s *scheduler) countQueued(e *waiter, n int) {
	e.host.queued += n
	addCount(s.queuedIn, e.shard, n)
	if e.request.Size > 0 {
		addCount(s.queuedSizes, e, n)
	}
	e.ns.countQueued(e, n)
}

// block adds a job to its host's wait queue.
func (s *scheduler) block(e *waiter) {
	if e.host.blocked == nil {
		e.host.blocked = newQueue()
		s.reindex(e.host)
	}
	e.host.blocked.push(e)
}

// unblock requeues the first job that is waiting for a connection to the host, if one is free. It requeues only one, because
// starting that job can change which should be next.
func (s *scheduler) unblock(h *hostState, now time.Time) {
	if h.blocked == nil || h.capacityWaiter != nil || h.connections >= s.limit(h, now) {
		return
	}
	t := h.blocked.choose(func(t *namespaceState) (int, bool) {
		return t.hosts[h.name].open, !t.capped() && s.hasConnection(t, h, now)
	})
	if t == nil {
		return
	}
	s.waiting.push(h.blocked.pop(t, s.mostlyHighPriority(t)))
	s.dropEmptyQueue(h)
}

func (s *scheduler) dropEmptyQueue(h *hostState) {
	if h.blocked != nil && h.blocked.Len() == 0 {
		h.blocked = nil
		s.reindex(h)
	}
}

// mostlyHighPriority reports whether high-priority jobs use at least half of the namespace's capacity.
func (s *scheduler) mostlyHighPriority(t *namespaceState) bool {
	return 2*t.runningHigh >= min(t.limit, s.slots-(len(s.running)-t.running))
}

// unblockAll rechecks every host that has waiting jobs. Call it when a lease expires or a job starts or stops, since that can
// change which job is next.
func (s *scheduler) unblockAll(now time.Time) {
	for _, h := range s.blockedHosts {
		s.unblock(h, now)
	}
}

// limit returns how many connections the jobs of this node may use at a host. Those of small files may be streams.
func (s *scheduler) limit(h *hostState, now time.Time) int {
	connections := s.allowance(h, now).connections
	if h.large <= h.smallFileCredit { // a host that redirects to large files has only small responses
		connections *= s.streamsPerConnection(h)
	}
	return min(connections, s.maxPerHost(len(s.inUse)))
}

// admit dequeues the jobs that may run now and returns them in scheduling order.
func (s *scheduler) admit(now time.Time) []Request {
	s.applyWakeups(now)
	for s.delayed.Len() > 0 && !s.delayed.all[0].request.NotBefore.After(now) {
		e := heap.Pop(s.delayed).(*waiter)
		e.since = now
		s.countQueued(e, 1)
		s.waiting.push(e)
	}
	for _, h := range s.blockedHosts {
		if h.capacityWaiter != nil && s.mayStart(h.capacityWaiter) {
			s.clearCapacityWaiter(h, now)
		}
	}
	s.refreshNamespaces(now)
	var out []Request
	asked := s.pendingLeases(now)
	for asked+len(s.hostsToLease) < s.slots {
		s.requeueBelowLimit()
		t := s.waiting.choose(func(t *namespaceState) (int, bool) { return t.running, !t.capped() })
		if t == nil {
			break
		}
		e := s.waiting.of[t].next(s.mostlyHighPriority(t))
		if !s.hasSlot() && !s.hasSlotlessCapacity() && !s.mayExceedLimit(e.host) {
			break
		}
		s.waiting.remove(e)
		switch h := e.host; {
		case s.migrating[e.shard] != nil:
			heap.Push(s.migrating[e.shard], e)
		case s.notBefore(e).After(now):
			e.request.NotBefore = s.notBefore(e)
			s.countQueued(e, -1)
			s.maybeIdleHosts = append(s.maybeIdleHosts, h.name)
			s.postpone(e)
		case s.isFull(false):
			s.overLimit.push(e)
		case !s.mayStart(e):
			h.capacityWaiter = cmp.Or(h.capacityWaiter, e)
			s.block(e)
			continue
		case s.mustWaitForLease(h, now) || !s.hasConnection(t, h, now):
			s.block(e)
			continue
		default:
			s.start(e, now)
			out = append(out, e.request)
			s.checkQuotaChange(t, now)
			s.unblockAll(now)
			continue
		}
		s.unblock(e.host, now)
	}
	return out
}

// notBefore returns the earliest time at which a job may contact its host.
func (s *scheduler) notBefore(e *waiter) time.Time {
	return latest(e.pausedUntil(), s.breakerDelay(e))
}

// start marks a dequeued job as running.
func (s *scheduler) start(e *waiter, now time.Time) {
	delete(s.byID, e.request.ID)
	s.expirePauses(e.host, now)
	s.countQueued(e, -1)
	s.startProbe(e, now)
	g := &runningJob{
		Request:          e.request,
		ns:               e.ns,
		host:             e.host,
		shard:            e.shard,
		since:            now,
		announced:        &ConnectionsChanged{},
		wanted:           1,
		singleConnection: s.atCapacity() && s.mayBeSlotless(&e.request, e.host),
	}
	if !s.hasSlot() && s.mayStartSlotless(e) {
		g.class = slotless
	}
	if !g.singleConnection {
		s.multiConnJobs[g.ID] = g
	}
	s.running[g.ID] = g
	s.countHost(g, 1)
	g.host.pending++
	s.setOpen(g, 1)
	s.countSlot(g, 1)
	s.recordStart(g.ns)
}

// next returns the start time of the next delayed job, or zero if there is none.
func (s *scheduler) next() time.Time {
	if s.delayed.Len() == 0 {
		return time.Time{}
	}
	return s.delayed.all[0].request.NotBefore
}

// explain returns the reason why a job is waiting, or "" if it is not waiting.
func (s *scheduler) explain(id string, now time.Time) string {
	e, ok := s.byID[id]
	switch {
	case !ok:
		return ""
	case e.pausedUntil().After(now):
		why := "the server " + e.request.Host + " asked to pause requests until " + e.pausedUntil().UTC().Format(time.RFC3339)
		if e.login != anonymous && e.pausedUntil().After(e.host.pauses[everyone]) {
			why += " for these credentials or this remote"
		}
		return why
	case s.breakerDelay(e).After(now):
		return "the host " + e.request.Host + " is not responding, so its transfers are retried one at a time"
	case e.request.NotBefore.After(now):
		return Delayed(e.request.NotBefore)
	case s.migrating[e.shard] != nil:
		return "the transfer is moving to another node"
	case e.ns.capped():
		return e.ns.whyCapped()
	case s.isFull(false):
		return "the command's slots are all in use (--slots)"
	case !s.mayStart(e):
		return "all slots on this node are in use" + e.ns.describeSharing(e.ns.running, len(s.running))
	case !s.hasConnection(e.ns, e.host, now):
		return s.whyNoConnection(e.ns, e.host, now)
	}
	return AboutToRun
}

// AboutToRun is the explanation for a job that is ready to start.
const AboutToRun = "the transfer is about to run"

// Delayed returns the explanation for a job that is waiting to be retried.
func Delayed(until time.Time) string {
	return "the transfer will be retried at " + until.UTC().Format(time.RFC3339)
}

// before reports whether w should start before o.
func (w *waiter) before(o *waiter) bool {
	if order := w.rank().Compare(o.rank()); order != 0 {
		return order < 0
	}
	return w.request.ID < o.request.ID
}

func byTime(w, o *waiter) bool { return w.request.NotBefore.Before(o.request.NotBefore) }

// startedBonus moves a partially transferred job ahead in the queue, because its data takes up storage. It is large enough to
// outweigh a low priority.
const startedBonus = time.Hour

func (w *waiter) rank() time.Time {
	if w.request.Started {
		return w.request.Rank.Add(-startedBonus)
	}
	return w.request.Rank
}

// waiters implements [heap.Interface], ordered by the before function.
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
