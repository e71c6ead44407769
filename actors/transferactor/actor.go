package transferactor

import (
	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// A transfer's actor goes through these steps, which the embedded [owner.Actor] drives:
//
//	Load       on actor.Started, read the persisted snapshot; requests are stashed until then (snapshot.go)
//	OnRequest  Command, Create and Get from clients; Granted and Preempt from the scheduler; WakeUp from the shard
//	apply      pass an event to the state machine, and queue the effects that it returns
//	Execute    start the next effect, such as Persist, Open, Fetch or Complete, in a goroutine
//	OnResult   recordLoaded, recordSaved, eventReported and tick from goroutines and timers; events go back to apply
//	OnIdle     tell the shard that it may passivate the actor
//	OnStop     on actor.Stopping or actor.Restarting, cancel all I/O; message.StopAll first hands the transfer off

// transferActor runs a single transfer. After a crash or migration, its state is restored from the last snapshot and all other
// fields are rebuilt.
type transferActor struct {
	*owner.Actor
	cfg  *Config
	args Start

	state  transfer.State // may be ahead of the stored record until the next write
	stored storedRecord   // the record as last read or written (snapshot.go)

	run    *fetch.Run // the goroutines that move the bytes; replaced at each Halt effect (halt.go)
	io     ioState    // what those goroutines share across effects (effects.go)
	buffer buffer     // a small file that is held in memory (small_file.go)
	slot   slot       // the resources that the scheduler granted (requests.go)

	claim destinationClaim // shared with downloads of other data folders (claim.go)

	progress  progress  // measurements for the scheduler (progress.go)
	reporting reporting // the last state sent to watchers, the shard and traces (reporting.go)

	takeover takeover // takeover from the previous owner (takeover.go)
	handoff  handoff  // handoff to the next owner (handoff.go)
	removal  removal  // removal of partial uploads and the record (cleanup.go)
}

// New returns the actor for a transfer.
func New(cfg *Config, start Start) actor.Actor {
	t := &transferActor{cfg: cfg, args: start}
	t.Actor = owner.New(start.ID, t, cfg.NewScope)
	return t
}

// Receive implements actor.Actor. It handles urgent messages directly and delegates all others to [owner.Actor].
func (t *transferActor) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *message.StopAll:
		t.onStopAll(ctx, msg)
		return
	case *message.AskPins:
		msg.Respond(ctx, !t.Owns() || t.pins()) // a slot grant may be stashed until the record is loaded
		return
	case *message.Numbered:
		if t.returnCreation(ctx, msg.Message) {
			return
		}
	}
	t.Actor.Receive(ctx)
}

// OnRequest handles a request from a client, the scheduler or the shard.
func (t *transferActor) OnRequest(ctx actor.Context, request any, sender *actor.PID) {
	switch msg := request.(type) {
	case *message.Command:
		t.command(ctx, msg, sender)
		t.checkWait(ctx)
	case *message.Create:
		t.recreate(ctx, msg, sender)
	case *message.Get:
		if msg.Attached {
			t.checkWait(ctx)
		}
		ctx.Send(sender, &message.Result{
			View:        t.view(),
			Performance: t.performance(),
			WhyQueued:   t.whyQueued(),
		})
	case *WakeUp:
		if !t.checkWait(ctx) {
			_ = t.apply(ctx, transfer.Woken{})
		}
	case *admission.Granted:
		t.onGranted(ctx, msg)
	case *admission.ConnectionsChanged:
		t.onShare(ctx, msg)
	case *admission.Preempt:
		t.onPreempt(ctx, msg)
	case *admission.HostAbandoned:
		t.onHostAbandoned(ctx, msg)
	case *admission.Broken:
		t.onBroken(ctx)
	case *PermitRevoked:
		t.onPermitRevoked(ctx)
	default:
		owner.ReportUnknown(ctx, msg)
	}
}

// apply passes an event to the state machine and queues the resulting effects. Every phase change goes through apply.
func (t *transferActor) apply(ctx actor.Context, ev transfer.Event) *errcode.Error {
	now, gaps := t.cfg.Links.Read()
	c := transfer.Context{Now: now, Gaps: gaps, Random: t.cfg.Random(), Node: t.cfg.Self.Node, OnWire: t.run.TakeOnWire()}
	c.Unsent = !t.uploads() && t.state.Spec.Source.Scheme().IsLocal() && !t.run.Outflow.Connected()
	storedBytes := t.state.Gen.Ledger.Bytes()
	before := t.state
	effects, err := t.state.Apply(ev, c)
	if t.state.Phase.Terminal() && !before.Phase.Terminal() {
		t.keepVisible(new(before)) // a copy, so that before stays on the stack
	}
	switch ev.(type) {
	case transfer.Begun, transfer.PartsFound:
		t.io.partsKnown = true
		t.io.flushed = 0
	}
	t.observe(ctx, ev, &before, storedBytes)
	t.queueEffects(effects)
	t.queueDiscard(&before.Gen)
	if t.reporting.spans.Follow(t.stored.rec, &before, &t.state) {
		t.Queue(transfer.Persist{}) // persist the trace IDs before any bytes are transferred
	}
	t.updateIsolation()
	t.limitRate()
	if err == nil && t.changed() {
		t.publishChange(ctx)
	}
	return err
}

// Execute starts the next queued effect. See upload.go for upload effects.
func (t *transferActor) Execute(ctx actor.Context, e any) {
	if t.carryOutSending(ctx, e) {
		return
	}
	switch e := e.(type) {
	case transfer.Persist:
		t.persist(ctx, false)
	case transfer.Open:
		if !t.failWithHost(ctx, t.slot.abandonErr) && !t.describeSource(ctx, e) {
			t.open(ctx, e)
		}
	case transfer.Claim:
		t.takeClaim(ctx, e)
	case discardClaimed:
		t.discardClaimed(ctx, e)
	case transfer.CheckSource:
		t.checkSource(ctx)
	case transfer.CheckDestination:
		t.checkDestination(ctx)
	case transfer.Begin:
		t.begin(ctx, e)
	case transfer.ListParts:
		t.listParts(ctx, e)
	case transfer.Fetch:
		t.fetch(ctx)
	case transfer.Discard:
		t.discardStart(ctx, e)
	case stopping:
		t.awaitStopped(ctx, e.run)
	case transfer.Digest:
		t.digest(ctx, e)
	case transfer.Complete:
		t.complete(ctx, e)
	case transfer.PrepareMove:
		t.prepareMove(ctx, e)
	case transfer.RemoveSource:
		t.removeSource(ctx, e)
	case transfer.Remove:
		t.remove(ctx, e)
	case transfer.Announce:
		t.announce(ctx)
	case transfer.Resolve:
		t.resolve(ctx)
	case transfer.Delete:
		t.removeRecord(ctx)
	case transfer.Queue:
		t.queue(ctx, e)
	case transfer.Release:
		t.stopAwaitingIsolation()
		if !t.endFlushing() {
			ctx.Send(t.cfg.Admission, &admission.Release{ID: t.ID})
		}
		t.releaseClaim(ctx)
	case transfer.After:
		t.Later(ctx, e.Delay, &effectDue{e.Effect})
	case endIsolation:
		e.isolation.end()
	case stopSelf:
		t.release(ctx)
	default:
		owner.ReportUnknown(ctx, e)
	}
}

// OnResult handles a message from one of the actor's goroutines or timers.
func (t *transferActor) OnResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case *recordLoaded:
		t.onLoaded(ctx, msg)
	case *recordSaved:
		t.onSaved(ctx, msg)
	case *eventReported:
		t.onEvent(ctx, msg)
		if t.handoff.awaitsPublication && !t.publishes() {
			t.endPublicationWait(ctx)
		}
	case *effectDue:
		if t.state.StillNeeds(msg.effect) {
			t.Queue(msg.effect)
		}
	case *runStopped:
		t.state.OnWire += msg.run.TakeOnWire()
	case *claimChanged:
	case *recordRemoved:
		t.onRemoved(ctx, msg)
	case *tick:
		t.onTick(ctx)
	case *readable:
		t.publish(ctx) // wake the readers that are waiting for content
	case *copyingChanged:
		t.onCopying(ctx, msg)
	case *partsFinished:
		t.handOver(ctx)
	case *publicationOverdue:
		t.endPublicationWait(ctx)
	case *isolationDue:
		t.onIsolationDue(ctx, msg)
	case *isolationSurvived:
		t.onIsolationSurvived(ctx, msg)
	default:
		owner.ReportUnknown(ctx, msg)
	}
}

// OnIdle tells the shard that it may passivate the actor, unless the transfer is still active.
func (t *transferActor) OnIdle(ctx actor.Context, lastSeen int) {
	if t.state.Dormant() && !t.awaitsIsolation() {
		idle := &Idle{ID: t.ID, LastSeen: lastSeen}
		if t.state.Phase.Terminal() && t.stored.phase == t.state.Phase {
			idle.EndedVersion = t.stored.rec.Version
		}
		ctx.Request(t.args.Reports, idle)
	}
}

// OnStop cancels all I/O and fails the requests that are still waiting for a response.
func (t *transferActor) OnStop(ctx actor.Context) {
	t.run.Stop()
	if t.reporting.nextTick != nil {
		t.reporting.nextTick.Stop()
	}
	t.buffer.file.drop()
	t.endFlushing()
	unknown := record.OutcomeUnknown(t.ID)
	t.Refuse(ctx, unknown)
	t.refusePurgers(ctx, unknown)
}
