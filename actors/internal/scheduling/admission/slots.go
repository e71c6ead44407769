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
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// Config configures the slots actor.
type Config struct {
	// Node is the name of this node.
	Node string
	// Slots is the number of jobs that may transfer data concurrently.
	Slots int
	// Elastic allows exceeding the concurrency limit for small files and for hosts with no running jobs.
	Elastic bool
	// MaxFiles is a command's limit on the files that it copies at a time, or 0. Unlike Slots, it is never exceeded.
	MaxFiles int
	// AbandonsHosts enables circuit breakers that fail a job once its host has been unresponsive for several minutes.
	AbandonsHosts bool
	// HostRules returns the current per-host limits. It may be nil.
	HostRules func() *hostlimit.Rules
	// Limiters enforces the per-host limits on each request. It may be nil.
	Limiters *hostgate.Gates
	// NodeConnections is the maximum number of connections the node may open to all hosts combined.
	NodeConnections int
	// Namespaces provides namespace weights and quotas. It is nil if only the default namespace exists.
	Namespaces namespace.Directory
	// LoginKey returns the cluster-wide secret used to hash credentials in messages between nodes. It changes when the
	// secrets encryption key does. LoginKey may be nil.
	LoginKey func() []byte
	// Ask sends a LeaseRequest to a remote coordinator.
	Ask func(ctx context.Context, to placement.Member, call *clusterpb.HostLimitCall) (*clusterpb.HostLimitResult, error)
	// Balancing is nil if the node never moves shards to other nodes.
	Balancing *Balancing
}

// slots is the actor that runs the scheduler and requests connection leases.
type slots struct {
	cfg         Config
	scope       *owner.Scope
	scheduler   *scheduler
	coordinator *coordinator
	// queuedDemands buffers lease requests, by node and host, while an earlier request to that node is in flight.
	queuedDemands map[string]map[string]demand
	next          *time.Timer // fires when the next delayed job is due; may be nil
	renewal       *time.Timer // fires when leases must be renewed; may be nil
	// renewFastUntil is the time until which leases are renewed more often.
	renewFastUntil time.Time
	tick           *time.Timer // triggers the periodic checks; may be nil
	tickSoon       bool        // whether tick uses the shorter interval of a busy node
	balancer       *balancer
	// proposed holds the preferred owner of each shard, as determined by hashing.
	proposed []string
}

// Messages to the slots actor, and its responses.
type (
	// Request requests a slot for a job. The response is Granted.
	Request struct {
		// ID is the namespace-qualified job ID.
		ID string
		// ReplyTo is the actor that receives the response.
		ReplyTo *actor.PID
		// Host is the [hostlimit.Key] of the host that the job connects to. Login identifies the credentials it uses.
		Host  string
		Login request.Login
		// Group is the job's transfer group. All ungrouped jobs are treated as one group.
		Group    string
		Priority request.Priority
		// Rank orders jobs with the same group and host, earliest first.
		Rank time.Time
		// Started is true if the job is partially transferred. Such jobs take precedence because their data takes up
		// storage.
		Started bool
		// NotBefore is the earliest time at which the job may run.
		NotBefore time.Time
		// Size is the number of bytes left to transfer, or 0 if unknown.
		Size int64
		// MaxConnections is the number of connections a sync batch can use. It is 0 for a transfer.
		MaxConnections int
		// LongRetry is true if the job keeps retrying during outages, possibly for days.
		LongRetry bool
		// hostErr is the host's last error if its circuit breaker is open.
		hostErr *errcode.Error
	}
	// Release cancels a request and frees its slot.
	Release struct{ ID string }
	// ReleaseAll is like Release, but for several jobs. It skips jobs for which another actor has since requested a
	// slot.
	ReleaseAll struct {
		ReplyTo *actor.PID
		IDs     []string
	}
	// Granted notifies a job that it may run and how many connections it may open to its host.
	Granted struct {
		ID          string
		Connections int
		// AbandonErr is set if the host has been unresponsive for too long. Downloads should fail with this error.
		AbandonErr *errcode.Error
		// HostErr is set if the host's circuit breaker is open. The job should report this error instead of contacting the host.
		HostErr *errcode.Error
	}
	// Attempt reports the outcome of a transfer attempt. The scheduler replies with Broken if the job should stop retrying.
	Attempt struct {
		ID, Host  string
		ReplyTo   *actor.PID
		LongRetry bool
		Began     time.Time
		// Responded is true if the host responded even though the request failed.
		Responded bool
		// Err is an error that may be due to an outage, or nil if the host may be reachable again.
		Err *errcode.Error
		// FailedHost is the destination or redirect target that caused Err, or empty if Host caused it.
		FailedHost string
		// Abandonable is true if the job should fail, rather than keep retrying, if the host never responds.
		Abandonable bool
		// List identifies the URL list that the job belongs to, or is empty if there is none. If other jobs in the list
		// succeed, that is evidence that this job's URL is broken.
		List string
		// Delivered is true if the attempt transferred any data.
		Delivered bool
		// MayBeBroken is true if a broken URL could have caused Err.
		MayBeBroken bool
		// MayBeFromProxy is true if Err may have been produced by a proxy rather than by the host. Such an error counts
		// as evidence of a broken URL only if other files from the same host are downloading successfully.
		MayBeFromProxy bool
		// Canary, if not nil, requests a previously downloaded file to distinguish a server outage from a broken URL. It is set only if
		// such a request could fail for the same reason as this attempt.
		Canary func(context.Context) bool
	}
	// Broken notifies a job that its error is specific to its file, so further retries will not help.
	Broken struct{ ID string }
	// HostAbandoned tells a job to stop waiting for its first response, because the scheduler has given up on the host.
	HostAbandoned struct {
		ID  string
		Err *errcode.Error
	}
	// ConnectionsChanged notifies a running job of its new connection limit. The response is ConnectionsClosed.
	ConnectionsChanged struct {
		ID          string
		Connections int
	}
	// ConnectionsClosed reports that a job has closed the connections above the limit.
	ConnectionsClosed struct{ Change *ConnectionsChanged }
	// NeedsHost tells the scheduler whether a running job currently needs connections to its host. Initially every job
	// does.
	NeedsHost struct {
		ID    string
		Needs bool
	}
	// NeedsFewer reports that a running job can no longer use as many connections as it requested.
	NeedsFewer struct {
		ID             string
		MaxConnections int
	}
	// Progress is sent periodically by a running job once its host has responded.
	Progress struct {
		ID       string
		Priority request.Priority
		// Size and Remaining are in bytes; Size is negative if it is not known.
		Size, Remaining int64
		Resumable       bool          // whether the job can be stopped and resumed without losing data
		Movable         bool          // whether another node can resume the job
		Unsaved         int64         // bytes that another node would have to transfer again
		Left            time.Duration // estimated remaining time; set only if Resumable or Movable is true
		// Connections is how many connections the job could use; 0 means 1.
		Connections int
	}
	// Preempt asks a running job to release its slot and request a new one.
	Preempt struct {
		ID string
		// AnyPriority forces the job to stop. If it is false, a job whose priority has since been raised keeps running.
		AnyPriority bool
	}
	// HostBusy reports that a host responded with Retry-After.
	HostBusy struct {
		Host string
		// Login identifies the credentials of the rejected request, and Status is the HTTP status code.
		Login  request.Login
		Status int
		Until  time.Time
	}
	// Reset removes all jobs. It is sent after the actors that requested slots have stopped.
	Reset struct{}
	// Explain asks why a job is waiting. The response is Explanation.
	Explain struct{ ID string }
	// Explanation is the response to Explain. Text is empty if the job is not waiting.
	Explanation struct{ Text string }
	// ListHosts requests this node's connection allowance and usage for each host. The response is HostList.
	ListHosts struct{}
	// HostList is the response to ListHosts.
	HostList struct{ Hosts []hostlimit.Status }
	// LeaseRequest is another node's request for connections to the hosts that this node coordinates. The response is a
	// *clusterpb.HostLimitResult.
	LeaseRequest struct {
		// From is the name of the requesting node.
		From string
		Call *clusterpb.HostLimitCall
	}
	// slotDue is sent when the next delayed job is due.
	slotDue struct{}
	tickDue struct{}
)

// NewSlots returns a producer for the actor that manages a node's slots. The actor must be sent every new
// *placement.Topology.
func NewSlots(cfg Config) actor.Producer {
	if cfg.HostRules == nil {
		cfg.HostRules = func() *hostlimit.Rules { return nil }
	}
	if cfg.Limiters == nil {
		cfg.Limiters = hostgate.New()
	}
	if cfg.Namespaces == nil {
		cfg.Namespaces = namespace.Fixed{}
	}
	cfg.Limiters.SetWeights(func(name string) int { return weightOf(cfg.Namespaces, name) })
	return func() actor.Actor {
		s := &slots{
			cfg:           cfg,
			queuedDemands: map[string]map[string]demand{},
			coordinator:   &coordinator{self: cfg.Node, hostConnections: hostlimit.ServerConnections, limits: map[string]*hostLimit{}},
		}
		s.reset()
		return s
	}
}

// reset discards all jobs.
func (s *slots) reset() {
	s.scheduler = newScheduler(s.cfg.Slots, hostlimit.ServerConnections)
	s.refreshPolicy()
	s.scheduler.elastic = s.cfg.Elastic
	s.scheduler.maxFiles = s.cfg.MaxFiles
	s.scheduler.breakers.abandonsHosts = s.cfg.AbandonsHosts
	s.scheduler.loginKey = s.cfg.LoginKey
	s.scheduler.namespaces = s.cfg.Namespaces
	s.scheduler.limiters = s.cfg.Limiters
	s.balancer = newBalancer()
	stop(&s.next)
}

func (s *slots) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *actor.Started:
		s.scope = owner.NewScope(context.Background())
		s.watchLimiters(ctx, 0)
	case *actor.Stopping, *actor.Restarting:
		s.scope.Stop()
		s.scheduler.resetLimiters()
		stop(&s.next)
		stop(&s.renewal)
		stop(&s.tick)
	case *Request:
		s.refreshPolicy()
		s.scheduler.add(*msg)
		s.admit(ctx)
	case *Release:
		s.onRelease(ctx, msg)
	case *ReleaseAll:
		s.onReleaseAll(ctx, msg)
	case *ConnectionsClosed:
		if s.scheduler.onConnectionsClosed(msg.Change, time.Now()) {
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
		if msg.record(time.Now()) {
			ctx.Send(msg.suspect.ReplyTo, &Broken{ID: msg.suspect.ID})
		}
	case clock.Jumped:
		s.scheduler.breakers.probeAtOnce()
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
	case Reroute:
		s.onReroute(ctx, msg, time.Now())
	case RerouteCounts:
		s.balancer.onRerouteCounts(msg, time.Now())
	case *movesRejected:
		s.onMovesRejected(ctx, msg)
	case *limitersChanged:
		s.onLimitersChanged(ctx)
	case *ListHosts:
		s.refreshPolicy()
		ctx.Respond(&HostList{Hosts: s.scheduler.describeHosts(s.cfg.Node, time.Now())})
	case *Reset:
		s.scheduler.resetLimiters()
		s.reset()
	case *Explain:
		ctx.Respond(&Explanation{Text: s.scheduler.explain(msg.ID, time.Now())})
	case *placement.Topology:
		s.onTopology(ctx, msg)
	case *renewalDue:
		s.renewal = nil
		s.renew(ctx)
	case *leaseResponse:
		s.onLeaseResponse(ctx, msg)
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
		if s.scheduler.requestedBy(id, msg.ReplyTo) {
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
		s.onTick(ctx) // send an initial load report to the other nodes
	}
}

// onTick runs the periodic checks that depend on how long jobs have been running or waiting.
func (s *slots) onTick(ctx actor.Context) {
	stop(&s.tick)
	s.tickSoon = false
	now := time.Now()
	s.scheduler.releaseWaitingSlots(now)
	s.scheduler.trimSlotlessLimit()
	s.scheduler.requeueBlocked(now)
	for _, msg := range s.scheduler.abandonedJobs(now) {
		ctx.Send(s.scheduler.running[msg.ID].ReplyTo, msg)
	}
	for _, g := range s.scheduler.preempt(now) {
		ctx.Send(g.ReplyTo, &Preempt{ID: g.ID})
	}
	for _, g := range slices.Concat(s.scheduler.reclaim(now), s.scheduler.excessLargeJobs(now), s.scheduler.preemptForHost(now)) {
		ctx.Send(g.ReplyTo, &Preempt{ID: g.ID, AnyPriority: true})
	}
	if len(s.scheduler.byNamespace) > 1 {
		s.scheduler.unblockAll(now) // running jobs may need fewer connections by now
	}
	if s.cfg.Balancing != nil && s.proposed != nil {
		s.balance(ctx, now)
	}
	s.admit(ctx)
}

// scheduleTick sets the timer for onTick. Jobs that wait for a retry have their own timer and leave the node idle. No
// timer is set on an idle standalone node.
func (s *slots) scheduleTick(ctx actor.Context) {
	switch busy := len(s.scheduler.running) > 0 || len(s.scheduler.byID) > s.scheduler.delayed.Len(); {
	case s.tickSoon:
	case busy || s.balancer.active(time.Now()):
		stop(&s.tick)
		s.tick = owner.SendLater(ctx, tickInterval, &tickDue{})
		s.tickSoon = true
	case s.tick == nil && s.cfg.Balancing != nil && s.coordinator.clustered():
		s.tick = owner.SendLater(ctx, idleInterval, &tickDue{})
	}
}

// admit starts the jobs that may run now. It loops because locally granted leases may allow more jobs to start.
func (s *slots) admit(ctx actor.Context) {
	for again := true; again; {
		now := time.Now()
		for _, w := range s.scheduler.admit(now) {
			share := s.scheduler.connectionsChanged(w.ID, now)
			ctx.Send(w.ReplyTo, &Granted{ID: w.ID, Connections: share.Connections, AbandonErr: s.scheduler.abandonErr(&w, false), HostErr: w.hostErr})
		}
		again = s.requestLeases(ctx, s.scheduler.takeUrgent(now))
	}
	s.announceShares(ctx)
	s.scheduleTick(ctx)
	stop(&s.next)
	if next := s.scheduler.next(); !next.IsZero() {
		s.next = owner.SendLater(ctx, time.Until(next), &slotDue{})
	}
}

// announceShares notifies running jobs of changes to their connection limits.
func (s *slots) announceShares(ctx actor.Context) {
	now := time.Now()
	var unchanged *runningJob // jobs from one list are usually alike, so reuse the last result
	for id, g := range s.scheduler.multiConnJobs {
		if unchanged != nil && g.hasSameShare(unchanged) {
			continue
		}
		unchanged = g
		if changed := s.scheduler.connectionsChanged(id, now); changed != nil {
			ctx.Send(g.ReplyTo, changed)
			unchanged = nil
		}
	}
}

// stop stops and clears a timer if it is set.
func stop(t **time.Timer) {
	if *t != nil {
		(*t).Stop()
		*t = nil
	}
}

// onAttempt records the result of a transfer attempt.
func (s *slots) onAttempt(ctx actor.Context, msg *Attempt) {
	switch broken, canary := s.scheduler.lists.record(msg, time.Now()); {
	case broken:
		ctx.Send(msg.ReplyTo, &Broken{ID: msg.ID})
	case canary != nil:
		s.scope.Go(ctx, canary.run)
	}
	s.scheduler.recordAttempt(msg, time.Now())
}
