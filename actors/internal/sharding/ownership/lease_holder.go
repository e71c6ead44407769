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

// holder renews the lease of this node, or polls the lease while it is idle. If another node has
// revoked the lease, the holder stops the work and writes a lease for a new incarnation, which
// restarts the work.
type holder struct {
	cfg LeaseConfig
	// worker runs the work of this node.
	worker *actor.PID
	scope  *owner.Scope
	// lease is the last written lease, next the one to write. While the node is fenced, next has a
	// new incarnation.
	lease, next *recordpb.Lease
	version     storage.Version
	// renewed is when the lease was last written. timer sends the next tick.
	renewed instant
	timer   *time.Timer
	// renewal is the write in progress, or nil.
	renewal *renewal
	// fenced means that all work is stopped until the lease of a new incarnation is written.
	fenced bool
	// leaseWaiters get a response when the lease is held, and releaseWaiters when it is released.
	leaseWaiters, releaseWaiters []*actor.PID
	// roleWaiters get a response when a lease with the current role has been written.
	roleWaiters []*actor.PID
	// releasing means that the next write releases the lease.
	releasing bool
	// running is the last report of the worker.
	running Running
	// late means that the lateness of the lease has been logged.
	late bool
	// uncleanStart means that the previous incarnation did not release its lease.
	uncleanStart bool
	// rolledBack means that the node is fenced because the store has gone back in time. No lease is
	// written while restoring is set.
	rolledBack, restoring bool
	// full means that the lack of space for the lease has been logged.
	full bool
	// impaired has the current impairments of this node, with their causes.
	impaired map[placement.Impairment]SetImpaired
}

// Requests to the holder. The response is leaseDone, except for SetImpaired and RestartWork.
type (
	// AwaitLease is answered when the lease is held.
	AwaitLease struct{}
	// ReleaseLease releases the lease, so that other nodes need not wait until it expires.
	ReleaseLease struct{}
	// SetRole changes the role of this node. It is answered when a restart would keep the role.
	SetRole struct{ Role Role }
	// SetImpaired reports whether this node has an impairment.
	SetImpaired struct {
		Impairment placement.Impairment
		Impaired   bool
		Cause      string
	}
	// RestartWork stops all work and starts it again with a new incarnation.
	RestartWork struct{}
	// leaseDone is the response to a request that was executed.
	leaseDone struct{}
)

// Messages between the holder and the worker.
type (
	// LeaseLost stops all work immediately, because other nodes may take over.
	LeaseLost struct{}
	// LeaseRegained starts the work again, with a new incarnation.
	LeaseRegained struct{ Incarnation string }
	// ReportRunning requests the running jobs. The response is Running.
	ReportRunning struct{}
	// Running has the ids of some running jobs, for the next lease. Busy means that some job is
	// running, verifying or publishing.
	Running struct {
		IDs  []string
		Busy bool
	}
)

type (
	// tick checks whether the lease must be renewed or read.
	tick struct{}
	// woken asks for the renewal of an idle lease.
	woken struct{}
	// polled is the result of reading an idle lease. found is the version in the store, or "" if
	// the lease is missing.
	polled struct {
		expected, found storage.Version
		failed          bool
	}
	// revokedElsewhere reports that another node has read a revoked lease of this incarnation.
	revokedElsewhere struct{ incarnation string }
	// written is the result of one attempt to write the lease.
	written struct {
		renewal *renewal
		lease   *recordpb.Lease
		version storage.Version
		// crashed means that an earlier incarnation did not release the lease.
		crashed bool
		err     error
	}
)

// LeaseConfig is the configuration of a holder.
type LeaseConfig struct {
	// Lease is the first lease: name, incarnation and addresses of this node, and its lowest epoch.
	Lease *recordpb.Lease
	// ClusterID identifies the state store.
	ClusterID string
	Recovery  Recovery
	// Renewal is the interval between renewals. Work is suspended after Timeout without a renewal.
	// An idle lease is read once per Timeout.
	Renewal, Timeout time.Duration
	// Records is the store of leases, and Write writes a record without retries. The guard applies
	// to neither.
	Records storage.RecordStore
	Write   func(ctx context.Context, key string, old storage.Version, body []byte) (storage.Version, error)
	Guard   *Guard
	Logger  *slog.Logger
	// AskRevoked asks other nodes whether the lease of an incarnation is revoked.
	AskRevoked func(context.Context, Owner) bool
	// OnChanged is called when the identity, the role or the impairment of the node changes,
	// OnRenewed after each write of the lease. Neither may block.
	OnChanged func(Self)
	OnRenewed func(Position)
	// SealingKey, if not nil, returns the id of the secrets key for the next lease.
	SealingKey func() string
	// OnFailed is called when the node cannot continue: another process uses its name, or the
	// leases are gone.
	OnFailed func(error)
}

// NewLeaseHolder returns the producer of the actor that holds the lease of this node for a worker.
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
			// A job has started since the lease was marked as idle. An idle lease is not renewed.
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

// idleRenewals is the number of renewal intervals without an action after which a lease is idle.
const idleRenewals = 5

// isIdle reports whether the lease is idle and no write is needed.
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

// poll reads the node's idle lease to detect changes. Another node that suspects this node of
// having ended changes the lease, and then revokes it unless this node renews it.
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

// onPolled ends the idle state if the lease has changed or cannot be read. The renewal that follows shows
// whether the lease was revoked, and is retried until the store is available again.
func (h *holder) onPolled(msg *polled) {
	if msg.expected != h.version || msg.found == h.version {
		return
	}
	if msg.failed {
		h.setNoStore(true)
	}
	h.cfg.Guard.Wake()
}

// askRevoked asks other nodes whether they have revoked the lease, for a node that cannot reach the store
// itself. Such a node would otherwise keep its state, and respond to requests with outdated transfers that
// other nodes have taken over.
func (h *holder) askRevoked(ctx actor.Context) {
	self := Owner{h.next.GetNode(), h.next.GetIncarnation()}
	h.scope.Go(ctx, func(c context.Context) any {
		if h.cfg.AskRevoked(c, self) {
			return &revokedElsewhere{self.Incarnation}
		}
		return nil
	})
}

// setImpaired reports the impairments of this node if they have changed.
func (h *holder) setImpaired(now SetImpaired) {
	if before := h.impaired[now.Impairment]; before.Impaired != now.Impaired || before.Cause != now.Cause {
		h.impaired[now.Impairment] = now
		h.reportSelf()
	}
}

func (h *holder) setNoStore(impaired bool) {
	h.setImpaired(SetImpaired{Impairment: placement.NoStore, Impaired: impaired})
}

// onWoken renews an idle lease, because an action is waiting for the renewal.
func (h *holder) onWoken(ctx actor.Context) {
	if h.scope.Err() != nil || !h.next.GetIdle() {
		return
	}
	h.endRenewal()
	h.renew(ctx)
	h.schedule(ctx)
}

// maxFenced is how many earlier incarnations of this process a lease names. [Died] uses them to tell an
// incarnation that was fenced from one that crashed.
const maxFenced = 8

// fence stops all work until the lease is written for a new incarnation.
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

// retryRenewal is the time after which a second write of the lease starts in parallel, so that one
// lost request does not cost the lease.
const retryRenewal = time.Second

// renewal is one renewal of the lease. All attempts write the same lease over the same version, so
// that only one of them succeeds.
type renewal struct {
	scope       *owner.Scope
	lease, last *recordpb.Lease
	version     storage.Version
	// began is when the first attempt started, and tried is when the last attempt started. open is
	// the number of attempts without a result.
	began, tried instant
	open         int
}

// renew writes the lease, or starts another attempt if the last one takes long.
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
		if h.cfg.SealingKey != nil {
			h.next.SealingKey = h.cfg.SealingKey()
		}
		h.next.Idle = !h.releasing && !h.running.Busy && h.cfg.Guard.rest(idleRenewals*h.cfg.Renewal)
		h.renewal = &renewal{
			scope:   owner.NewScope(h.scope),
			lease:   proto.CloneOf(h.next),
			last:    h.lease,
			version: h.version,
			began:   now,
		}
	case r.version == "" || elapsed(now, r.tried) < retryRenewal:
		// The last attempt is recent, or this is the first lease of the process. Each attempt to write a first
		// lease replaces whatever version it finds, so parallel attempts could overwrite each other.
		return
	}
	// This may be a second attempt beside one that has got no response for retryRenewal. If the node waited
	// for that request to time out, the lease would become late because of one lost request. All transfers
	// would be suspended, and other nodes might take them over. TestLeaseWriteLost in package systemtest
	// shows this.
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
		// The validity counts from the start of the renewal, not from its response. Other nodes may have read
		// the new lease right after the start, and they count its expiry from their read.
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
			// The store failed just as the node became idle. An idle lease is never late, so the node would
			// not report the outage. TestIdleNodesReportAnOutageOfTheStore in package node shows this.
			h.cfg.Guard.Wake()
		}
	}
}

// onRevoked ends the incarnation whose lease another node has revoked, and starts the next one.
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

// onRenewed handles a successful renewal: it starts the new incarnation of a fenced node, or
// releases the lease if that was requested meanwhile.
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
		for _, pid := range h.roleWaiters {
			ctx.Send(pid, &leaseDone{})
		}
		h.roleWaiters = nil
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
	// A lease that is marked as idle permits no action, because it is not renewed afterwards. Nor does the
	// lease of an incarnation that has been fenced since the write began.
	if !lease.GetIdle() && lease.GetIncarnation() == h.next.GetIncarnation() {
		h.cfg.Guard.allow(h.renewed, lease.GetIncarnation())
	}
	if h.late && !h.cfg.Guard.Late() {
		h.late = false
		h.cfg.Logger.Info("lease renewed: resuming transfers")
	}
	if h.fenced && lease.GetIncarnation() == h.next.GetIncarnation() {
		h.fenced = false
		h.uncleanStart = !h.rolledBack // a rollback of the store says nothing about the health of this node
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
		// The role was changed while this write was in progress, and the caller of SetRole is still waiting.
		h.renew(ctx)
	}
}

// endRenewals stops renewing: the lease is released, or another process has it.
func (h *holder) endRenewals(ctx actor.Context) {
	for _, pid := range h.releaseWaiters {
		ctx.Send(pid, &leaseDone{})
	}
	h.releaseWaiters = nil
	h.cfg.Guard.fence()
	h.scope.Stop()
}

// reportSelf reports the identity, the role and the most serious impairment of a node that has had a
// lease.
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
	// The response waits until a lease with the new role is stored. Otherwise an operator could cordon a
	// node, get a confirmation, and find after a crash of the node that it has its old role and takes work
	// again. TestClusterRoleOutlivesCrash in package systemtest shows this.
	h.roleWaiters = append(h.roleWaiters, ctx.Sender())
}

// answerWaiting answers AwaitLease requests once the lease is held.
func (h *holder) answerWaiting(ctx actor.Context) {
	if h.lease == nil {
		return
	}
	for _, pid := range h.leaseWaiters {
		ctx.Send(pid, &leaseDone{})
	}
	h.leaseWaiters = nil
}

// onRelease releases the lease, and retries until that is written.
func (h *holder) onRelease(ctx actor.Context) {
	if h.scope.Err() != nil {
		// The lease was released, or another process has it.
		ctx.Respond(&leaseDone{})
		return
	}
	h.releasing = true
	h.releaseWaiters = append(h.releaseWaiters, ctx.Sender())
	h.renew(ctx)
	h.schedule(ctx)
}
