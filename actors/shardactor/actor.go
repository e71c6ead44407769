package shardactor

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/record"
	"godwit/actors/transferactor"
	"godwit/transfer/clock"
)

// A shard supervises the actors of its records. It activates an actor when there is something to do, and passivates
// it when it is idle. Receive dispatches these message families:
//
//	lifecycle   Started, Terminated, StopAll, Stopping    stop.go, row.go
//	records     load, recordsListed, lookedUp             load.go, lookup.go, unreadable.go, audit.go, changes.go
//	requests    Create, Command, Get                      records.go, busy_destination.go
//	scheduling  joined, PermitRequest, Granted, wakeDue   members.go, permits.go, transfers.go, alarms.go
//	transfers   Changed, Idle, Lost, sweep                transfers.go, supervision.go, retention.go
//	entities    EntityRequest, entity.Idle                entities.go
//	migration   MayMove, startHandoff, Pins               migration_check.go, handoff.go

// shard is the actor for one shard of records.
type shard struct {
	cfg        *Config
	number     int
	acquiredAt time.Time // when this node acquired the shard
	self       *actor.PID
	root       *actor.RootContext
	scope      *owner.Scope // canceled when the actor stops

	transfers map[string]*transferRow // omits most finished transfers; see find
	evictable []*transferRow          // rows that may be evicted after the current message
	entities  map[record.Address]*entityRow
	actors    map[string]anyRow // the rows that have an actor, by actor ID
	spawned   int               // the number of actors started, which makes their names unique
	reports   uint64            // the sequence number of the last report to a transfer group

	lookups             map[string][]message.Stashed // requests waiting for a record to be read, by transfer ID
	unreadable          map[record.Address]struct{}  // records whose last read failed
	recheck             *time.Timer                  // sends the next recheckDue
	ownerCheckScheduled bool                         // an ownersDue message is pending

	waking    waking    // wakes paused transfers (alarms.go)
	retention retention // deletes expired transfers (retention.go)
	handoff   handoff   // moves the shard to another node (handoff.go)

	leaving       bool             // the shard is being released or stopped, and starts nothing new
	postponedStop *message.StopAll // not yet forwarded to the transfers; see stopTransfers
}

// New returns the producer for a shard's actor.
func New(cfg *Config, number int) actor.Producer {
	return func() actor.Actor {
		return &shard{
			cfg:        cfg,
			number:     number,
			transfers:  map[string]*transferRow{},
			entities:   map[record.Address]*entityRow{},
			actors:     map[string]anyRow{},
			lookups:    map[string][]message.Stashed{},
			unreadable: map[record.Address]struct{}{},
			acquiredAt: time.Now(),
		}
	}
}

// Receive passes a message to each handler in turn until one of them handles it.
func (s *shard) Receive(ctx actor.Context) {
	switch {
	case s.receiveLifecycle(ctx):
	case s.receiveRecords(ctx):
	case s.receiveRequests(ctx):
	case s.receiveScheduling(ctx):
	case s.receiveTransfers(ctx):
	case s.receiveEntities(ctx):
	case s.receiveMigration(ctx):
	default:
		owner.ReportUnknown(ctx, ctx.Message())
	}
	s.evictRows()
}

// receiveLifecycle handles protoactor's own messages and changes that affect the whole node.
func (s *shard) receiveLifecycle(ctx actor.Context) bool {
	switch msg := ctx.Message().(type) {
	case *actor.Started:
		s.self = ctx.Self()
		s.root = ctx.ActorSystem().Root
		s.scope = s.cfg.NewScope()
	case *message.LinksChanged:
		s.onLinksChanged(ctx)
	case clock.Jumped:
		s.onClockJumped(ctx, msg)
	case *message.KeysChanged:
		s.forgetShown()
		s.readUnreadable(ctx)
	case *actor.DeadLetterResponse: // the recipient of a request had already stopped
	case *actor.Terminated:
		s.onTerminated(ctx, msg)
	case *message.StopAll:
		s.onStopAll(ctx, msg)
	case *actor.Stopping, *actor.Restarting:
		s.onStopping(ctx)
	case *actor.Stopped:
		s.onStopped(ctx)
	default:
		return false
	}
	return true
}

// receiveRecords handles loading the shard and rereading its records.
func (s *shard) receiveRecords(ctx actor.Context) bool {
	switch msg := ctx.Message().(type) {
	case *load:
		s.onLoadPermit(ctx, msg)
	case *recordsListed:
		s.onListed(ctx, msg)
	case *recordsVerified:
		s.onVerified(ctx, msg)
	case *lookedUp:
		s.onLookedUp(ctx, msg)
	case *ownersDue:
		s.onOwnersDue(ctx)
	case *ownersEnded:
		s.onOwnersEnded(ctx, msg)
	case *recordsRead:
		s.onRead(ctx, msg)
	case *message.RecordsChanged:
		s.onRecordsChanged(ctx, msg)
	case *changesRead:
		s.onChangesRead(ctx, msg)
	case *recheckDue:
		s.onRecheckDue(ctx)
	case *auditDue:
		s.onAuditDue(ctx, msg)
	case *entryContradicted:
		s.onEntryContradicted(ctx, msg)
	default:
		return false
	}
	return true
}

// receiveRequests handles client requests for transfers.
func (s *shard) receiveRequests(ctx actor.Context) bool {
	switch msg := ctx.Message().(type) {
	case *message.Create:
		s.onCreate(ctx, msg)
	case *askWriter:
		s.onWriterAsked(ctx, msg)
	case *recordWritten:
		s.onWritten(ctx, msg)
	case *message.Command, *message.Get, *message.PermitRequest:
		s.onRequest(ctx, msg.(message.ForTransfer))
	case *endRead:
		s.onEndRead(ctx, msg)
	case *message.Answer:
		ctx.Send(msg.To, msg.Result)
	default:
		return false
	}
	return true
}

// receiveScheduling handles the messages from groups, the scheduler and timers that determine when a transfer may run.
func (s *shard) receiveScheduling(ctx actor.Context) bool {
	switch msg := ctx.Message().(type) {
	case *joined:
		s.onJoined(ctx, msg)
	case *retryJoin:
		s.onRetryJoin(ctx, msg)
	case *memberRejected:
		s.onMemberRejected(ctx, msg)
	case *transferactor.PermitWanted:
		s.onPermitWanted(ctx, msg)
	case *admission.Granted:
		s.onGranted(ctx, msg)
	case *admission.ConnectionsChanged:
		s.toRunning(ctx, msg.ID, msg)
	case *admission.Preempt:
		s.toRunning(ctx, msg.ID, msg)
	case *admission.HostAbandoned:
		s.toRunning(ctx, msg.ID, msg)
	case *admission.Broken:
		s.onBroken(ctx, msg)
	case *wakeDue:
		s.onWakeDue(ctx)
	case *wakeTimedOut:
		s.endWake(ctx, msg.transfer)
	default:
		return false
	}
	return true
}

// receiveTransfers handles reports from transfer actors, and the deletion of expired transfers.
func (s *shard) receiveTransfers(ctx actor.Context) bool {
	switch msg := ctx.Message().(type) {
	case *transferactor.Changed:
		s.onChanged(ctx, msg)
	case *transferactor.RetryRefused:
		if t, ok := s.transfers[msg.ID]; ok {
			t.retried = false
		}
	case *transferactor.RunEnded:
		auditLater(ctx, msg)
	case *transferactor.Idle:
		s.onIdle(ctx, msg)
	case *transferactor.Released:
		s.onReleased(ctx, msg)
	case *transferactor.Lost:
		s.onLost(ctx, msg)
	case *restarted:
		s.onRestarted(msg)
	case *quarantinedRecord:
		s.onQuarantined(msg)
	case *sweep:
		s.onSweep(ctx, msg)
	case *sweepEnded:
		s.onSweepEnded(msg)
	case *transferactor.Purged:
		s.onPurged(ctx, msg)
	default:
		return false
	}
	return true
}

// receiveEntities handles requests for and reports from groups, tasks, syncs, batches and warm sets.
func (s *shard) receiveEntities(ctx actor.Context) bool {
	switch msg := ctx.Message().(type) {
	case *message.EntityRequest:
		s.onEntityRequest(ctx, msg)
	case *entity.Owned:
		s.onEntityOwned(ctx, msg)
	case *entity.Idle:
		s.onEntityIdle(ctx, msg)
	case *entity.Released:
		s.onEntityReleased(ctx, msg)
	case *entity.Lost:
		s.reloadLater(ctx, msg.At)
	case *entityReload:
		s.onEntityReload(ctx, msg)
	case *entityDue:
		s.start(ctx, s.findOrAdd(msg.at))
	case *entity.Faulty:
		s.onEntityFaulty(ctx, msg)
	case *entity.Readable:
		s.setUnreadable(msg.At, nil)
	default:
		return false
	}
	return true
}

// receiveMigration handles a planned move of the shard to another node.
func (s *shard) receiveMigration(ctx actor.Context) bool {
	switch msg := ctx.Message().(type) {
	case *MayMove:
		s.onMayMove(ctx, msg)
		return true // only a query, so the handoff does not advance
	case *startHandoff:
		s.onStartHandoff(ctx, msg)
	case *pinsDue:
		s.onPinsDue(ctx)
	case *message.Pins:
		s.onPins(ctx, msg)
	case *cancelHandoff:
		s.onCancelHandoff(ctx)
	default:
		return false
	}
	s.advanceHandoff(ctx)
	return true
}
