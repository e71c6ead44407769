package ownership

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/owner"
	"godwit/cluster/placement"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer/errcode"
)

// holder is the actor that renews this node's lease, or polls it while the node is idle. If another node revokes the
// lease, the holder stops all jobs, acquires a new lease under a new incarnation ID, and restarts them.
type holder struct {
	cfg LeaseConfig
	// worker is the actor that runs this node's jobs.
	worker *actor.PID
	scope  *owner.Scope
	// lease is the most recently written lease, and next is the one to write next. While the node is fenced, next has a
	// new incarnation ID.
	lease, next *recordpb.Lease
	version     storage.Version
	// renewed is when the lease was last written. timer sends the next tick.
	renewed instant
	timer   *time.Timer
	// renewal is the write in progress, or nil.
	renewal *renewal
	// fenced is true while all jobs are stopped until a new incarnation's lease is written.
	fenced bool
	// leaseWaiters are notified when the lease is acquired, and releaseWaiters when it is released.
	leaseWaiters, releaseWaiters []*actor.PID
	// roleWaiters are notified once a lease with the current role has been written.
	roleWaiters []*actor.PID
	// releasing is true if the next write releases the lease.
	releasing bool
	// running is the worker's latest report of the running jobs.
	running Running
	// late is set once the overdue renewal has been logged.
	late bool
	// uncleanStart is true if the previous incarnation did not release its lease.
	uncleanStart bool
	// rolledBack is true if the node stopped its jobs because of a state store rollback. restoring is true while the
	// lost data is being restored, during which no lease is written.
	rolledBack, restoring bool
	// full is set once the out-of-space error has been logged.
	full bool
	// impaired holds this node's current impairments and their causes.
	impaired map[placement.Impairment]SetImpaired
}

// These are the requests to the lease holder. All except SetImpaired and RestartWork are answered with leaseDone.
type (
	// AwaitLease asks the holder to respond once the node holds its lease.
	AwaitLease struct{}
	// ReleaseLease releases the lease, so that other nodes need not wait until it expires.
	ReleaseLease struct{}
	// SetRole changes this node's role. The response is sent once the role is persisted.
	SetRole struct{ Role Role }
	// SetImpaired sets or clears one of the conditions that mark this node as degraded.
	SetImpaired struct {
		Impairment placement.Impairment
		Impaired   bool
		Cause      string
	}
	// RestartWork stops all jobs and restarts them under a new lease with a new incarnation ID.
	RestartWork struct{}
	// leaseDone is the response to a completed request.
	leaseDone struct{}
)

// Messages between the holder and the worker.
type (
	// LeaseLost tells the worker to stop all jobs immediately, because other nodes may take over.
	LeaseLost struct{}
	// LeaseRegained tells the worker that the node holds a lease again, under a new incarnation ID, and that it should
	// restart its jobs.
	LeaseRegained struct{ Incarnation string }
	// ReportRunning requests the running jobs. The response is Running.
	ReportRunning struct{}
	// Running holds a sample of running job IDs for the next lease. Busy is true if any job is running, verifying or
	// publishing.
	Running struct {
		IDs  []string
		Busy bool
	}
)

type (
	// tick prompts the holder to check whether the lease must be renewed or polled.
	tick struct{}
	// woken tells the holder that an action is waiting for the lease, which was idle and must now be renewed.
	woken struct{}
	// polled is the result of reading an idle lease. found is the version in the store, or "" if
	// the lease is missing.
	polled struct {
		expected, found storage.Version
		failed          bool
	}
	// revokedElsewhere reports that a peer saw that the lease of the given node incarnation was revoked.
	revokedElsewhere struct{ incarnation string }
	// written is the result of one attempt to write the lease.
	written struct {
		renewal *renewal
		lease   *recordpb.Lease
		version storage.Version
		// crashed is true if the node's previous process exited without releasing its lease.
		crashed bool
		err     error
	}
)

// LeaseConfig is the configuration of a holder.
type LeaseConfig struct {
	// Lease is the initial lease, with this node's name, incarnation, addresses and minimum epoch.
	Lease *recordpb.Lease
	// ClusterID identifies the state store.
	ClusterID string
	Recovery  Recovery
	// Renewal is the interval between renewals. Jobs are suspended after Timeout without a renewal. An idle lease is
	// read once per Timeout.
	Renewal, Timeout time.Duration
	// Records is the store that holds the leases, and Write writes a record without retries. Both bypass the guard.
	Records storage.RecordStore
	Write   func(ctx context.Context, key string, old storage.Version, body []byte) (storage.Version, error)
	Guard   *Guard
	Logger  *slog.Logger
	// AskRevoked asks other nodes whether a node incarnation's lease has been revoked.
	AskRevoked func(context.Context, Owner) bool
	// OnChanged is called when the node's identity, role or impairment changes, and OnRenewed after each lease write.
	// Neither may block.
	OnChanged func(Self)
	OnRenewed func(Position)
	// SealingKey returns the ID of the secrets encryption key, which is published in the lease.
	SealingKey func() string
	// OnFailed is called when the node cannot continue, because another process is using its name or the leases have
	// disappeared from the store.
	OnFailed func(error)
}

// NewLeaseHolder returns a producer for the actor that holds this node's lease on behalf of worker.
func NewLeaseHolder(cfg LeaseConfig, worker *actor.PID) actor.Producer {
	return func() actor.Actor {
		return &holder{cfg: cfg, worker: worker, next: proto.CloneOf(cfg.Lease), impaired: map[placement.Impairment]SetImpaired{}}
	}
}

func (h *holder) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *actor.Started:
		h.onStarted(ctx)
	case *actor.Stopping, *actor.Restarting:
		if h.timer != nil {
			h.timer.Stop()
		}
		h.cfg.Guard.fence()
		h.scope.Stop()
	case *tick:
		h.onTick(ctx)
	case *written:
		h.onWritten(ctx, msg)
	case *AwaitLease:
		h.leaseWaiters = append(h.leaseWaiters, ctx.Sender())
		h.answerWaiting(ctx)
	case *ReleaseLease:
		h.onRelease(ctx)
	case *SetRole:
		h.onSetRole(ctx, msg)
	case *Running:
		h.running = *msg
		if msg.Busy && h.next.GetIdle() {
			// A job started after the lease was marked idle, so resume renewing it.
			h.cfg.Guard.Wake()
		}
	case *woken:
		h.onWoken(ctx)
	case *polled:
		h.onPolled(msg)
	case *SetImpaired:
		h.setImpaired(*msg)
	case *revokedElsewhere:
		if !h.fenced && msg.incarnation == h.next.GetIncarnation() {
			h.cfg.Logger.Warn("cannot renew lease: revoked by another node")
			h.fence(ctx)
		}
	case *RolledBack:
		h.onRolledBack(ctx, msg.Key)
	case *restored:
		h.onRestored(ctx, msg)
	case *RestartWork:
		if !h.fenced && !h.releasing {
			h.fence(ctx)
			h.renew(ctx)
			h.schedule(ctx)
		}
	}
}

func (h *holder) onStarted(ctx actor.Context) {
	h.scope = owner.NewScope(storage.WithPriority(context.Background(), storage.PriorityLease))
	h.renewed = instantNow()
	self := ctx.Self()
	root := ctx.ActorSystem().Root
	h.cfg.Guard.start(h.next.GetIncarnation(), func() { root.Send(self, &woken{}) })
	h.renew(ctx)
	h.schedule(ctx)
}

// idleRenewals is the number of renewal intervals without activity after which the lease becomes idle.
const idleRenewals = 5

// isIdle reports whether the node has stopped renewing its lease for lack of activity: the stored lease is marked idle,
// and no write is in progress or pending.
func (h *holder) isIdle() bool { return h.renewal == nil && h.lease.GetIdle() && h.next.GetIdle() }

// schedule sets the timer for the next renewal, or the next read of an idle lease. A renewal in
// progress is checked twice as often.
func (h *holder) schedule(ctx actor.Context) {
	if h.timer != nil {
		h.timer.Stop()
	}
	after := h.cfg.Renewal - elapsed(instantNow(), h.renewed)
	switch {
	case h.isIdle():
		after = h.cfg.Timeout
	case h.renewal != nil || h.fenced:
		after = h.cfg.Renewal / 2
	}
	h.timer = owner.SendLater(ctx, max(after, 0), &tick{})
}

func (h *holder) onTick(ctx actor.Context) {
	if h.scope.Err() != nil {
		return // the lease was released, or another process has it
	}
	if !h.late && !h.fenced && h.cfg.Guard.Late() {
		h.late = true
		h.cfg.Logger.Warn("lease renewal is overdue: transfers are suspended until it succeeds")
	}
	if h.cfg.Guard.Late() {
		h.setNoStore(true)
	}
	if h.impaired[placement.NoStore].Impaired && !h.fenced {
		h.askRevoked(ctx)
	}
	switch {
	case h.isIdle():
		h.poll(ctx)
	case elapsed(instantNow(), h.renewed) >= h.cfg.Renewal || h.fenced || h.releasing || h.lease.GetIdle():
		h.renew(ctx)
	}
	h.schedule(ctx)
}

// poll reads the node's idle lease to detect changes. A peer that suspects this node of being dead modifies the lease,
// and then revokes it unless this node renews it.
func (h *holder) poll(ctx actor.Context) {
	node := h.next.GetNode()
	expected := h.version
	h.scope.Go(ctx, func(c context.Context) any {
		c, cancel := context.WithTimeout(c, h.cfg.Timeout)
		defer cancel()
		_, found, err := ReadLeaseRecord(c, h.cfg.Records, node)
		return &polled{expected: expected, found: found, failed: err != nil}
	})
}

// onPolled resumes renewing an idle lease if it has changed or cannot be read. The next renewal shows whether the lease
// was revoked, and is retried until the store is available again.
func (h *holder) onPolled(msg *polled) {
	if msg.expected != h.version || msg.found == h.version {
		return
	}
	if msg.failed {
		h.setNoStore(true)
	}
	h.cfg.Guard.Wake()
}

// askRevoked asks other nodes whether this node's lease was revoked. It is used when this node cannot reach the store,
// since the node would otherwise keep serving stale data for transfers that other nodes have taken over.
func (h *holder) askRevoked(ctx actor.Context) {
	self := Owner{h.next.GetNode(), h.next.GetIncarnation()}
	h.scope.Go(ctx, func(c context.Context) any {
		if h.cfg.AskRevoked(c, self) {
			return &revokedElsewhere{self.Incarnation}
		}
		return nil
	})
}

// setImpaired updates one of this node's impairments and announces it if it changed.
func (h *holder) setImpaired(now SetImpaired) {
	if before := h.impaired[now.Impairment]; before.Impaired != now.Impaired || before.Cause != now.Cause {
		h.impaired[now.Impairment] = now
		h.reportSelf()
	}
}

func (h *holder) setNoStore(impaired bool) {
	h.setImpaired(SetImpaired{Impairment: placement.NoStore, Impaired: impaired})
}

// onWoken renews an idle or late lease, because an action is waiting for the renewal.
func (h *holder) onWoken(ctx actor.Context) {
	if h.scope.Err() != nil || !h.next.GetIdle() {
		h.onTick(ctx)
		return
	}
	h.endRenewal()
	h.renew(ctx)
	h.schedule(ctx)
}

// maxFenced is the maximum number of this process's earlier incarnation IDs that are listed in its lease. [Died] uses
// the list to tell whether an incarnation ended because it lost its lease or because the process crashed.
const maxFenced = 8

// fence stops all jobs until the node has acquired a new lease under a new incarnation ID.
func (h *holder) fence(ctx actor.Context) {
	h.fenced = true
	h.cfg.Guard.fence()
	ctx.Send(h.worker, &LeaseLost{})
	if h.lease != nil {
		fenced := h.lease.GetFenced()
		h.next.Fenced = append(slices.Clone(fenced[max(0, len(fenced)+1-maxFenced):]), h.lease.GetIncarnation())
		h.next.Incarnation = newIncarnation()
		h.next.Epoch = h.lease.GetEpoch() + 1
		h.endRenewal()
	}
}

// retryRenewal is the delay before a hedged lease write starts in parallel, so that one lost request does not cost the
// lease.
const retryRenewal = time.Second

// renewal tracks the attempts for a single lease renewal. All attempts are conditional on the same version, so at most
// one of them succeeds.
type renewal struct {
	scope       *owner.Scope
	lease, last *recordpb.Lease
	version     storage.Version
	// began and tried are the start times of the first and the latest attempt. open is the number of attempts still in
	// flight.
	began, tried instant
	open         int
}

// renew writes the lease, or starts another attempt if the previous one is slow.
func (h *holder) renew(ctx actor.Context) {
	now := instantNow()
	switch r := h.renewal; {
	case h.restoring:
		return
	case r == nil:
		ctx.Request(h.worker, &ReportRunning{})
		h.next.Renewals++
		h.next.Released = h.releasing
		h.next.Running = h.running.IDs
		h.next.SealingKey = h.cfg.SealingKey()
		h.next.Idle = !h.releasing && !h.running.Busy && h.cfg.Guard.rest(idleRenewals*h.cfg.Renewal)
		h.renewal = &renewal{
			scope:   owner.NewScope(h.scope),
			lease:   proto.CloneOf(h.next),
			last:    h.lease,
			version: h.version,
			began:   now,
		}
	case r.version == "" || elapsed(now, r.tried) < retryRenewal:
		// Do not start a parallel attempt if the last one is recent, or if this is the process's first lease. A write
		// of the first lease replaces whatever version it finds, so parallel attempts could overwrite each other.
		return
	}
	// This may be a hedged attempt, sent while an earlier one has gone unanswered for retryRenewal. If the node waited
	// for the earlier request to time out, a single lost request would make the renewal overdue. All transfers would
	// then be suspended, and other nodes might take them over. See TestLeaseWriteLost in package systemtest.
	r := h.renewal
	r.tried = now
	r.open++
	r.scope.Go(ctx, func(c context.Context) any {
		c, cancel := context.WithTimeout(c, h.cfg.Timeout)
		defer cancel()
		lease := proto.CloneOf(r.lease)
		v, crashed, err := h.cfg.write(c, lease, r.last, r.version)
		return &written{renewal: r, lease: lease, version: v, crashed: crashed, err: err}
	})
}

// endRenewal cancels the renewal in progress.
func (h *holder) endRenewal() {
	if h.renewal != nil {
		h.renewal.scope.Stop()
		h.renewal = nil
	}
}

// onWritten handles the result of one attempt to write the lease.
func (h *holder) onWritten(ctx actor.Context, msg *written) {
	if msg.renewal != h.renewal {
		// Another attempt has already completed this renewal, or the renewal was canceled.
		return
	}
	msg.renewal.open--
	if msg.err == nil || msg.renewal.open == 0 {
		h.endRenewal()
	}
	var revoked *revokedError
	var outdated *outdatedError
	switch {
	case msg.err == nil:
		h.full = false
		// Measure the lease's validity from the start of the renewal, not from when the response arrived. Other nodes
		// may have read the new lease right after the write started, and they measure its expiry from that read.
		h.version = msg.version
		h.renewed = msg.renewal.began
		h.onRenewed(ctx, msg)
		h.schedule(ctx)
	case errors.As(msg.err, &outdated):
		h.onOutdated(ctx, outdated)
	case errors.As(msg.err, &revoked):
		h.onRevoked(ctx, revoked)
	case storage.KindOf(msg.err) == storage.ErrGone:
		ctx.Send(h.worker, &LeaseLost{})
		h.cfg.OnFailed(msg.err)
		h.endRenewals(ctx)
	case storage.IsLost(msg.err) && h.lease != nil:
		ctx.Send(h.worker, &LeaseLost{})
		h.cfg.OnFailed(&errcode.Error{
			Code:    errcode.NotOwner,
			Op:      "renew lease",
			Subject: h.next.GetNode(),
			Err:     msg.err,
			Message: "node name is in use by another process; give each node a unique name",
		})
		h.endRenewals(ctx)
	case storage.KindOf(msg.err) == storage.ErrFull && !h.full:
		h.full = true
		h.cfg.Logger.Error("no space left to renew the node's lease: free up space in the state store to resume transfers", slog.Any("error", msg.err))
	default:
		h.cfg.Logger.Warn("failed to renew lease", slog.Any("error", msg.err))
		if msg.lease.GetIdle() {
			// The store failed just as the node became idle. An idle lease is never overdue, so resume renewals;
			// otherwise the node would not report the outage. See TestIdleNodesReportAnOutageOfTheStore in package
			// node.
			h.cfg.Guard.Wake()
		}
	}
}

// onRevoked handles a revoked lease by stopping all jobs and starting a new node incarnation.
func (h *holder) onRevoked(ctx actor.Context, e *revokedError) {
	h.cfg.Logger.Warn("lease revoked: node was unreachable or failed to renew it",
		slog.String("revoked_by", e.lease.GetRevokedBy()), slog.Bool("port_refused", e.lease.GetPortRefused()))
	h.lease = e.lease
	h.version = e.version
	h.next.PortRefused = e.lease.GetPortRefused()
	h.fence(ctx)
	h.renew(ctx)
	h.schedule(ctx)
}

// onRenewed handles a successful renewal. If the node was fenced, it restarts the jobs under the new incarnation ID. If
// a release was requested in the meantime, it releases the lease instead.
func (h *holder) onRenewed(ctx actor.Context, msg *written) {
	lease := msg.lease
	first := h.lease == nil
	h.lease = lease
	if first {
		h.uncleanStart = msg.crashed
		h.next.Epoch = lease.GetEpoch()
		h.next.Draining = lease.GetDraining()
		h.next.Cordoned = lease.GetCordoned()
	}
	roleStored := lease.GetDraining() == h.next.GetDraining() && lease.GetCordoned() == h.next.GetCordoned()
	if roleStored {
		answerAll(ctx, &h.roleWaiters)
	}
	switch {
	case lease.GetReleased():
		h.cfg.OnRenewed(PositionOf(lease))
		h.endRenewals(ctx)
		return
	case h.releasing:
		h.renew(ctx)
		return
	}
	// Let guarded actions proceed, with two exceptions: the lease was written as idle, so it will not be renewed, or
	// this node was fenced while the write was in progress.
	if !lease.GetIdle() && lease.GetIncarnation() == h.next.GetIncarnation() {
		h.cfg.Guard.allow(h.renewed, lease.GetIncarnation())
	}
	if h.late && !h.cfg.Guard.Late() {
		h.late = false
		h.cfg.Logger.Info("lease renewed: resuming transfers")
	}
	if h.fenced && lease.GetIncarnation() == h.next.GetIncarnation() {
		h.fenced = false
		h.uncleanStart = !h.rolledBack // a store rollback does not mean that this node is unhealthy
		h.rolledBack = false
		ctx.Send(h.worker, &LeaseRegained{Incarnation: lease.GetIncarnation()})
		h.reportSelf()
	} else if first {
		h.reportSelf()
	}
	h.setNoStore(h.cfg.Guard.Late())
	h.cfg.OnRenewed(PositionOf(lease))
	h.verify(ctx)
	h.answerWaiting(ctx)
	if !roleStored {
		// The role changed while this write was in progress. Write the lease again right away, because the caller of
		// SetRole is waiting for the new role to be stored.
		h.renew(ctx)
	}
}

// endRenewals stops renewing the lease after it was released or taken over by another process.
func (h *holder) endRenewals(ctx actor.Context) {
	answerAll(ctx, &h.releaseWaiters)
	h.cfg.Guard.fence()
	h.scope.Stop()
}

// reportSelf reports the node's identity, role and most serious impairment. It does nothing before the first lease.
func (h *holder) reportSelf() {
	if h.lease == nil {
		return
	}
	self := Self{
		Incarnation:  h.lease.GetIncarnation(),
		Epoch:        h.lease.GetEpoch(),
		Role:         Role{Draining: h.next.GetDraining(), Cordoned: h.next.GetCordoned()},
		UncleanStart: h.uncleanStart,
	}
	for _, i := range placement.Impairments {
		if h.impaired[i].Impaired {
			self.Impairment = i
			self.Cause = h.impaired[i].Cause
			break
		}
	}
	h.cfg.OnChanged(self)
}

// onSetRole reports the new role immediately; the next renewal writes it to the lease.
func (h *holder) onSetRole(ctx actor.Context, msg *SetRole) {
	h.next.Draining = msg.Role.Draining
	h.next.Cordoned = msg.Role.Cordoned
	h.uncleanStart = false
	h.reportSelf()
	h.cfg.Guard.Wake() // an idle lease is not renewed, so a failed write would not be retried
	h.renew(ctx)
	// Respond only once a lease with the new role is stored. Otherwise an operator could cordon a node and get a
	// confirmation, but after a crash the node would have its old role and accept jobs again. See
	// TestClusterRoleOutlivesCrash in package systemtest.
	h.roleWaiters = append(h.roleWaiters, ctx.Sender())
}

// answerWaiting responds to AwaitLease requests once the lease is held.
func (h *holder) answerWaiting(ctx actor.Context) {
	if h.lease != nil {
		answerAll(ctx, &h.leaseWaiters)
	}
}

// answerAll responds to the waiting requests and clears the list.
func answerAll(ctx actor.Context, waiters *[]*actor.PID) {
	for _, pid := range *waiters {
		ctx.Send(pid, &leaseDone{})
	}
	*waiters = nil
}

// onRelease releases the lease, retrying until the write succeeds.
func (h *holder) onRelease(ctx actor.Context) {
	if h.scope.Err() != nil {
		// The lease has already been released or taken over by another process.
		ctx.Respond(&leaseDone{})
		return
	}
	h.releasing = true
	h.releaseWaiters = append(h.releaseWaiters, ctx.Sender())
	h.renew(ctx)
	h.schedule(ctx)
}
