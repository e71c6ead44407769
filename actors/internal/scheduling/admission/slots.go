package admission

import (
	"context"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/owner"
	"godwit/cluster/placement"
	"godwit/internal/hostgate"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// Config is the configuration of admission.
type Config struct {
	// Node is the name of this node.
	Node string
	// Slots is how many jobs move bytes at a time.
	Slots int
	// Elastic lets small files run without a slot, and gives a slot to a host that has none.
	Elastic bool
	// SlotsOf, if not nil, returns the command that works on a job, and the limit of that command.
	SlotsOf func(id, group string) (command string, slots int)
	// AbandonsHosts gives ordinary jobs a circuit breaker, and lets breakers abandon hosts.
	AbandonsHosts bool
	// HostRules returns the current limits of hosts. It may be nil.
	HostRules func() *hostlimit.Rules
	// Gates enforce the limits of hosts for each request. It may be nil.
	Gates *hostgate.Gates
	// NodeConnections is the result of [NodeConnections].
	NodeConnections int
	// Namespaces has the weights and quotas; nil if there is only the default namespace.
	Namespaces namespace.Directory
	// LoginKey returns a secret of the cluster, which changes with the secrets key. It hides the logins in the
	// messages between nodes, and may be nil.
	LoginKey func() []byte
	// Ask sends a LeaseRequest to the coordinator of a host on another node.
	Ask func(ctx context.Context, to placement.Member, call *clusterpb.HostLimitCall) (*clusterpb.HostLimitResult, error)
	// Balancing is nil on a node that moves no work to others.
	Balancing *Balancing
}

// slots runs the scheduler, and requests leases of connections.
type slots struct {
	cfg         Config
	scope       *owner.Scope
	scheduler   *scheduler
	coordinator *coordinator
	// requested has an entry for each node that has not yet responded to a lease request. The entry
	// holds the demands to send to that node next, by host.
	requested map[string]map[string]demand
	// next is the timer for the next delayed job, and renewal is the timer for leases. Each is nil
	// if not set.
	next, renewal *time.Timer
	// renewFastUntil is the time until which leases are renewed more often.
	renewFastUntil time.Time
	// tick is the timer for onTick, or nil. tickSoon means that the timer was set to tickInterval.
	tick     *time.Timer
	tickSoon bool
	balancer *balancer
	// proposed has the owner that the hash proposes for each shard.
	proposed []string
}

// Messages to the slots actor, and its responses.
type (
	// Request requests a slot for a job. The response is Granted.
	Request struct {
		// ID is qualified with the job's namespace.
		ID string
		// ReplyTo is the actor that gets the response.
		ReplyTo *actor.PID
		// Host is the [hostlimit.Key] of the host that the job connects to, and Login its credentials there.
		Host  string
		Login request.Login
		// Group is the job's transfer group. All jobs without one count as one group.
		Group    string
		Priority request.Priority
		// Rank orders the jobs of a group and host: the earliest runs first. Jobs that have Started
		// before take precedence, because they hold storage.
		Rank    time.Time
		Started bool
		// NotBefore is the earliest time at which the job may run.
		NotBefore time.Time
		// Size is the number of bytes that the job has left, 0 if that is not known.
		Size int64
		// MaxConnections is how many connections a batch can use. It is 0 for a transfer.
		MaxConnections int
		// LongRetry means that the job waits out outages, and may do so for days. Other jobs are called ordinary.
		LongRetry bool
		// hostErr is the value for Granted.HostErr.
		hostErr *errcode.Error
		// command is set on arrival, from [Config.SlotsOf].
		command command
	}
	// Release withdraws a request, and frees its slot.
	Release struct{ ID string }
	// ReleaseAll is Release for several jobs, except those that another actor has requested
	// meanwhile.
	ReleaseAll struct {
		ReplyTo *actor.PID
		IDs     []string
	}
	// Granted tells a job that it may run, and how many connections it may open to its host.
	Granted struct {
		ID          string
		Connections int
		// AbandonErr is nil unless the host is abandoned. A download then fails with it.
		AbandonErr *errcode.Error
		// HostErr is nil unless the breaker is open and no probe is due. It takes the place of an attempt.
		HostErr *errcode.Error
	}
	// Attempt reports the outcome of an attempt. The response, if any, is Broken.
	Attempt struct {
		ID, Host  string
		ReplyTo   *actor.PID
		LongRetry bool
		Began     time.Time
		// Responded means that Host responded to a request that failed. Progress reports all other responses.
		Responded bool
		// Err is an error that an outage may have caused, or nil if the host may be back.
		Err *errcode.Error
		// FailedHost caused Err. It is "" for Host, and otherwise the destination or a redirect target.
		FailedHost string
		// Abandonable means that Host did not respond, and that the job fails if Host is abandoned.
		Abandonable bool
		// Listed means that the job is a line of a list. List names that list or the job's completion group, or is "".
		Listed bool
		List   string
		// Delivered means that the attempt moved content.
		Delivered bool
		// MayBeBroken means that a broken link may have caused Err. With MayBeFromProxy, it may if Host is not busy.
		MayBeBroken, MayBeFromProxy bool
		// Canary reports whether a server still delivers a finished file: that of this attempt, or with Err one that the
		// list kept from an earlier run. It is nil if it cannot be sent, or would say nothing about Err.
		Canary func(context.Context) bool
	}
	// Broken tells a long-retry job that its error concerns only its file, so that waiting is of no use.
	Broken struct{ ID string }
	// HostAbandoned tells a job to stop waiting for its first response.
	HostAbandoned struct {
		ID  string
		Err *errcode.Error
	}
	// ConnectionsChanged tells a running job how many connections it may open from now on. The
	// response is ConnectionsClosed.
	ConnectionsChanged struct {
		ID          string
		Connections int
	}
	// ConnectionsClosed reports that a job has closed the connections above the limit.
	ConnectionsClosed struct{ Change *ConnectionsChanged }
	// NeedsHost sets whether a running job needs connections to its host. Initially every job does.
	NeedsHost struct {
		ID    string
		Needs bool
	}
	// NeedsFewer lowers [Request.MaxConnections] for a running job.
	NeedsFewer struct {
		ID             string
		MaxConnections int
	}
	// Progress is the regular report of a running job whose host has responded.
	Progress struct {
		ID       string
		Priority request.Priority
		// Size and Remaining are in bytes; Size is negative if it is not known.
		Size, Remaining int64
		// Resumable means that the job can be stopped and resumed without loss. Movable means that another
		// node can resume it, and would transfer Unsaved bytes again. If either is set, Left is an estimate
		// of the job's remaining time.
		Resumable, Movable bool
		Unsaved            int64
		Left               time.Duration
		// Connections is how many connections the job could use; 0 means 1.
		Connections int
	}
	// Preempt asks a running job to release its slot and to request one again.
	Preempt struct {
		ID string
		// AnyPriority means that the slot is needed for a different namespace or host. Otherwise the
		// request applies only if the job still has low priority.
		AnyPriority bool
	}
	// HostBusy reports that a host asked for no requests until a given time.
	HostBusy struct {
		Host string
		// Login is that of the refused request, and Status that of the response.
		Login  request.Login
		Status int
		Until  time.Time
	}
	// Reset removes all jobs: the actors that requested slots have ended.
	Reset struct{}
	// Explain asks why a job waits. The response is Explanation.
	Explain struct{ ID string }
	// Explanation is the response to Explain. Text is empty if the job is not waiting.
	Explanation struct{ Text string }
	// ListHosts asks for this node's share and use of each host. The response is HostList.
	ListHosts struct{}
	// HostList is the response to ListHosts.
	HostList struct{ Hosts []hostlimit.Status }
	// LeaseRequest has another node's demands for hosts that this node coordinates. The response is
	// a *clusterpb.HostLimitResult.
	LeaseRequest struct {
		// From is the name of the node that asks.
		From string
		Call *clusterpb.HostLimitCall
	}
	// slotDue is sent when the time of the next delayed job has come.
	slotDue struct{}
	tickDue struct{}
)

// NewSlots returns the producer of the actor that manages the slots of a node. It must receive
// every new *placement.Topology.
func NewSlots(cfg Config) actor.Producer {
	if cfg.HostRules == nil {
		cfg.HostRules = func() *hostlimit.Rules { return nil }
	}
	if cfg.Gates == nil {
		cfg.Gates = hostgate.New()
	}
	if cfg.Namespaces == nil {
		cfg.Namespaces = namespace.Fixed{}
	}
	cfg.Gates.SetWeights(func(name string) int { return weightOf(cfg.Namespaces, name) })
	return func() actor.Actor {
		s := &slots{
			cfg:         cfg,
			requested:   map[string]map[string]demand{},
			coordinator: &coordinator{self: cfg.Node, hostConnections: hostlimit.ServerConnections, limits: map[string]*hostLimit{}},
		}
		s.reset()
		return s
	}
}

// reset forgets all jobs.
func (s *slots) reset() {
	s.scheduler = newScheduler(s.cfg.Slots, hostlimit.ServerConnections)
	s.refreshPolicy()
	s.scheduler.elastic = s.cfg.Elastic
	s.scheduler.breakers.abandonsHosts = s.cfg.AbandonsHosts
	s.scheduler.loginKey = s.cfg.LoginKey
	s.scheduler.namespaces = s.cfg.Namespaces
	s.scheduler.gates = s.cfg.Gates
	s.balancer = newBalancer()
	stop(&s.next)
}

func (s *slots) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *actor.Started:
		s.scope = owner.NewScope(context.Background())
		s.watchGates(ctx, 0)
	case *actor.Stopping, *actor.Restarting:
		s.scope.Stop()
		s.scheduler.clearGates()
		stop(&s.next)
		stop(&s.renewal)
		stop(&s.tick)
	case *Request:
		s.refreshPolicy()
		if s.cfg.SlotsOf != nil {
			msg.command.id, msg.command.slots = s.cfg.SlotsOf(msg.ID, msg.Group)
		}
		s.scheduler.add(*msg)
		s.admit(ctx)
	case *Release:
		s.onRelease(ctx, msg)
	case *ReleaseAll:
		s.onReleaseAll(ctx, msg)
	case *ConnectionsClosed:
		if s.scheduler.closed(msg.Change, time.Now()) {
			s.admit(ctx)
		}
	case *NeedsHost:
		s.scheduler.setIdle(msg.ID, !msg.Needs)
		s.admit(ctx)
	case *NeedsFewer:
		s.scheduler.setMaxConnections(msg.ID, msg.MaxConnections)
		s.announceShares(ctx)
	case *HostBusy:
		s.scheduler.hostBusy(msg, time.Now())
	case *Attempt:
		s.onAttempt(ctx, msg)
	case *canaryRequest:
		msg.record(time.Now())
	case *slotDue:
		s.admit(ctx)
	case *Progress:
		if s.scheduler.setProgress(msg) {
			s.admit(ctx)
		}
	case *tickDue:
		s.onTick(ctx)
	case *Place:
		ctx.Respond(&Placed{Node: s.place(time.Now())})
	case Divert:
		s.onDivert(ctx, msg, time.Now())
	case Keep:
		s.balancer.onKeep(msg, time.Now())
	case *giftsRefused:
		s.onGiftsRefused(ctx, msg)
	case *gatesChanged:
		s.onGatesChanged(ctx)
	case *ListHosts:
		s.refreshPolicy()
		ctx.Respond(&HostList{Hosts: s.scheduler.describeHosts(s.cfg.Node, time.Now())})
	case *Reset:
		s.scheduler.clearGates()
		s.reset()
	case *Explain:
		ctx.Respond(&Explanation{Text: s.scheduler.explain(msg.ID, time.Now())})
	case *placement.Topology:
		s.onTopology(ctx, msg)
	case *renewalDue:
		s.renewal = nil
		s.renew(ctx)
	case *answered:
		s.onAnswered(ctx, msg)
	case *LeaseRequest:
		s.refreshPolicy()
		s.scheduleRenewal(ctx)
		ctx.Respond(encodeLeases(s.coordinator.lease(msg.From, decodeDemands(msg.Call), time.Now())))
	}
	s.scheduler.checker.Step(s.scheduler.recount)
}

func (s *slots) onRelease(ctx actor.Context, msg *Release) {
	if s.scheduler.remove(msg.ID) {
		s.admit(ctx)
	}
}

func (s *slots) onReleaseAll(ctx actor.Context, msg *ReleaseAll) {
	for _, id := range msg.IDs {
		if s.scheduler.askedBy(id, msg.ReplyTo) {
			s.scheduler.remove(id)
		}
	}
	s.admit(ctx)
}

func (s *slots) onTopology(ctx actor.Context, topology *placement.Topology) {
	s.coordinator.setTopology(topology, time.Now())
	s.renewFast(ctx, rebalanceTime)
	s.renew(ctx)
	s.proposeOwners()
	if s.cfg.Balancing != nil && !s.tickSoon {
		s.onTick(ctx) // the others need a first load
	}
}

// onTick does the work that depends on how long jobs have run or waited.
func (s *slots) onTick(ctx actor.Context) {
	stop(&s.tick)
	s.tickSoon = false
	now := time.Now()
	s.scheduler.lendSlots(now)
	s.scheduler.trimLightLimit()
	s.scheduler.reconsider(now)
	for _, msg := range s.scheduler.abandonedJobs(now) {
		ctx.Send(s.scheduler.running[msg.ID].ReplyTo, msg)
	}
	for _, g := range s.scheduler.preempt(now) {
		ctx.Send(g.ReplyTo, &Preempt{ID: g.ID})
	}
	for _, g := range slices.Concat(s.scheduler.reclaim(now), s.scheduler.surplus(now), s.scheduler.shareAmongHosts(now)) {
		ctx.Send(g.ReplyTo, &Preempt{ID: g.ID, AnyPriority: true})
	}
	if len(s.scheduler.tenants) > 1 {
		s.scheduler.unblockAll(now) // fewer connections may be owed to running jobs by now
	}
	if s.cfg.Balancing != nil && s.proposed != nil {
		s.balance(ctx, now)
	}
	s.admit(ctx)
}

// scheduleTick sets the timer for onTick. An idle node without peers needs none.
func (s *slots) scheduleTick(ctx actor.Context) {
	switch busy := len(s.scheduler.running)+len(s.scheduler.queuedIn) > 0; {
	case s.tickSoon:
	case busy || s.balancer.active(time.Now()):
		stop(&s.tick)
		s.tick = owner.SendLater(ctx, tickInterval, &tickDue{})
		s.tickSoon = true
	case s.tick == nil && s.cfg.Balancing != nil && s.coordinator.clustered():
		s.tick = owner.SendLater(ctx, idleInterval, &tickDue{})
	}
}

// admit starts the jobs that may run now. Leases that this node grants to itself may allow more.
func (s *slots) admit(ctx actor.Context) {
	for again := true; again; {
		now := time.Now()
		for _, w := range s.scheduler.admit(now) {
			share := s.scheduler.connectionsChanged(w.ID, now)
			ctx.Send(w.ReplyTo, &Granted{ID: w.ID, Connections: share.Connections, AbandonErr: s.scheduler.abandonErr(&w, false), HostErr: w.hostErr})
		}
		again = s.demand(ctx, s.scheduler.takeUrgent(now))
	}
	s.announceShares(ctx)
	s.scheduleTick(ctx)
	stop(&s.next)
	if next := s.scheduler.next(); !next.IsZero() {
		s.next = owner.SendLater(ctx, time.Until(next), &slotDue{})
	}
}

// announceShares tells running jobs when the number of connections that they may open has changed.
func (s *slots) announceShares(ctx actor.Context) {
	now := time.Now()
	var unchanged *grant // the jobs of a list are alike, so one answer holds for all
	for id, g := range s.scheduler.sharing {
		if unchanged != nil && g.sharesLike(unchanged) {
			continue
		}
		unchanged = g
		if changed := s.scheduler.connectionsChanged(id, now); changed != nil {
			ctx.Send(g.ReplyTo, changed)
			unchanged = nil
		}
	}
}

// stop stops a timer, if there is one.
func stop(t **time.Timer) {
	if *t != nil {
		(*t).Stop()
		*t = nil
	}
}

// onAttempt applies a report. The Release, the Request or the tick that follows it starts the jobs that it woke.
func (s *slots) onAttempt(ctx actor.Context, msg *Attempt) {
	switch broken, canary := s.scheduler.lists.record(msg, time.Now()); {
	case broken:
		ctx.Send(msg.ReplyTo, &Broken{ID: msg.ID})
	case canary != nil:
		s.scope.Go(ctx, canary.run)
	}
	s.scheduler.breakers.record(msg, s.scheduler.lists.awaitsFirstDelivery(msg.ID), time.Now())
}
