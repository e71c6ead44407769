package transferactor

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/copying/tracing"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// publishInterval is how often the progress of a running transfer is published.
const publishInterval = 200 * time.Millisecond

// Start has the arguments for the actor of a transfer.
type Start struct {
	ID string
	// Reports is the actor that gets the transfer's reports.
	Reports *actor.PID
	// Given, if not nil, is a newly created record and its state, which saves reading the record.
	// Recovered means that an earlier actor for this transfer crashed in this process.
	Given     *Created
	Recovered bool
	// Read is the record if it was just read, or nil.
	Read *record.Transfer
	// Interrupted means that the transfer was running on its previous node.
	Interrupted bool
	// Gained is when this node acquired the transfer.
	Gained time.Time
	// Followed is when a client last followed the transfer, nil for never.
	Followed *atomic.Pointer[time.Time]
	// First is the request that started the actor, or nil.
	First *message.Held
}

// Created is a new record with its state, which must not be changed.
type Created struct {
	Record   *record.Transfer
	Snapshot *record.Snapshot
}

// transferActor owns one transfer.State. It turns messages into events, applies them, and executes the
// effects in order; all I/O runs in goroutines that report back.
type transferActor struct {
	*owner.Actor
	Start
	cfg *Config

	// run is the running work; it ends with every Halt.
	run *fetch.Run
	// overdue is the last run that has exceeded the maximum time, or nil.
	overdue atomic.Pointer[fetch.Run]
	// path is the network path, nil before the first request.
	path *admission.Path
	// source is the source of the last Open and of the requests that follow.
	source backend.Opener
	// copying means that the bytes are copied from another transfer.
	copying bool
	// held has small content that is not published yet; it may be nil.
	held *heldFile
	// probe has told the ends of a move apart, or is nil. Only the work of the move uses it.
	probe *filemove.Probe
	// leaving means that the transfer is being released to its next owner.
	leaving bool
	// leavingReason is why, or "" on a node without a cluster.
	leavingReason transfer.EndReason
	// syncing means that the slot was released early, and the transfer is counted in
	// Config.Syncing.
	syncing bool
	// response marks the run's first response. The speed reported to admission is measured from
	// that point.
	response firstResponse

	rec   *record.Transfer
	epoch uint64
	state transfer.State
	// preferredPut is the size in bytes up to which the destination prefers to get content in one step.
	preferredPut int64
	// connections is how many connections the transfer may open.
	connections int
	// verdict is nil unless the host was dead when the transfer got its slot.
	verdict *errcode.Error
	// partsKnown means that this actor has created the destination's multipart upload or listed its
	// parts. Until then, recorded parts may be missing because of a power loss, so the parts must
	// not be synced.
	partsKnown bool
	// takeoverReason is why the transfer was claimed from another incarnation. It is "" if there
	// was no takeover, or once the transfer runs.
	takeoverReason takeover
	// reported is the last reported outline.
	reported outline
	// nextTick is set while progress will be published soon, and ticks counts those times.
	nextTick *time.Timer
	ticks    int
	// recorded is the phase in the stored record. It is needed because the end of a transfer is not
	// published before it is recorded.
	recorded transfer.Phase
	// suspended means that the lease of a service was late at the last tick.
	suspended bool
	// beforeEnd is the state before the transfer ended, until the end is recorded.
	beforeEnd *transfer.State
	// ending describes the end that is not yet recorded, for the log and the meter.
	ending   *Outcome
	removals removals
	spans    tracing.Spans
	// unsentRun is the run whose last request was not started because the run was finishing.
	unsentRun *fetch.Run
	// trial is nil unless the transfer waits for a trial or is on trial.
	trial *trial
	// purgers are the senders of Purge requests, which get their response once the record is
	// deleted.
	purgers []*actor.PID
	// removed means that the record is deleted.
	removed bool
}

// Results of goroutines and timers.
type (
	recordLoaded struct {
		rec   *record.Transfer
		state *transfer.State
		err   *errcode.Error
		// theirs means that the record still belongs to another owner, which has not ended.
		theirs bool
		// died means that the record's owner has ended abnormally.
		died bool
		// reason is why the record has come from another owner, if it has.
		reason takeover
	}
	recordSaved struct {
		env   *recordpb.Envelope
		ver   storage.Version
		phase transfer.Phase
		// released means that the record marks the transfer as released. fenced means that another
		// owner has written the record.
		released, fenced bool
	}
	eventReported struct {
		run   *fetch.Run // nil if it is not bound to a run
		event transfer.Event
		// cleanup marks a result of cleanUp.
		cleanup bool
	}
	effectDue  struct{ effect transfer.Effect }
	runStopped struct{ run *fetch.Run }
	tick       struct{}
	// readable reports that the download can be read from now on.
	readable struct{}
)

// Pending effects that do not come from the state.
type (
	// stopping takes the place of a Halt effect in the queue. The effects after it wait until all
	// work of the run has ended.
	stopping struct{ run *fetch.Run }
	// stopSelf releases the record and stops the actor.
	stopSelf struct{}
)

// New returns the actor of a transfer.
func New(cfg *Config, start Start) actor.Actor {
	t := &transferActor{Start: start, cfg: cfg}
	t.Actor = owner.New(t, cfg.NewScope)
	return t
}

// Receive implements actor.Actor.
func (t *transferActor) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *message.StopAll:
		t.onStopAll(ctx, msg)
		return
	case *message.Numbered:
		if t.returnCreation(ctx, msg.Message) {
			return
		}
	}
	t.Actor.Receive(ctx)
}

// OnResult implements owner.Logic.
func (t *transferActor) OnResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case *recordLoaded:
		t.onLoaded(ctx, msg)
	case *recordSaved:
		t.onSaved(ctx, msg)
	case *eventReported:
		t.onEvent(ctx, msg)
	case *effectDue:
		if t.state.StillNeeds(msg.effect) {
			t.Queue(msg.effect)
		}
	case *runStopped:
		t.state.OnWire += msg.run.TakeOnWire()
	case *recordRemoved:
		t.onRemoved(ctx, msg)
	case *tick:
		t.onTick(ctx)
	case *readable:
		t.publish(ctx) // to those who wait for content
	case *copyingChanged:
		t.onCopying(ctx, msg)
	case *partsFinished:
		t.handOver(ctx)
	case *trialDue:
		t.onTrialDue(ctx, msg)
	case *trialSurvived:
		t.onTrialSurvived(ctx, msg)
	}
}

// OnIdle implements owner.Logic.
func (t *transferActor) OnIdle(ctx actor.Context, lastSeen int) {
	if t.state.Dormant() && !t.awaitsTrial() {
		idle := &Idle{ID: t.ID, LastSeen: lastSeen}
		if t.state.Phase.Terminal() && t.recorded == t.state.Phase {
			idle.EndedVersion = t.rec.Version
		}
		ctx.Request(t.Reports, idle)
	}
}

// OnStop implements owner.Logic.
func (t *transferActor) OnStop(ctx actor.Context) {
	t.run.Stop()
	if t.nextTick != nil {
		t.nextTick.Stop()
	}
	t.held.drop()
	t.endSyncing()
	unknown := record.OutcomeUnknown(t.ID)
	t.Refuse(ctx, unknown)
	t.refusePurgers(ctx, unknown)
}

func (t *transferActor) onShare(ctx actor.Context, msg *admission.ConnectionsChanged) {
	t.connections = msg.Connections
	root := ctx.ActorSystem().Root
	t.run.Share(msg.Connections, func() { root.Send(t.cfg.Admission, &admission.ConnectionsClosed{Change: msg}) })
}

func (t *transferActor) onEvent(ctx actor.Context, msg *eventReported) {
	if msg.run != nil && msg.run != t.run {
		return
	}
	raisePanic(msg.event)
	t.reportBusyHost(ctx, msg.event)
	t.reportFailedRequest(ctx, msg.event)
	_ = t.apply(ctx, msg.event)
	if runs(msg.event) {
		t.reportProgress(ctx, true)
	}
	if _, stored := msg.event.(transfer.PartStored); stored {
		t.releaseSlotEarly(ctx)
	}
	if msg.cleanup {
		t.cleanedUp()
	}
}

// endsWithRun reports whether a pending effect is dropped when its run is halted.
func endsWithRun(e any) bool {
	switch e.(type) {
	case transfer.Open, transfer.CheckDestination, transfer.Begin, transfer.ListParts, transfer.Fetch, transfer.Digest, transfer.Complete,
		transfer.Probe, transfer.OpenSession, transfer.FindSession, transfer.Send, transfer.PrepareMove, transfer.RemoveSource:
		return true
	}
	return false
}

// spareStates has room for the copies of a state that no other goroutine sees. A state takes 3 KiB.
var spareStates = sync.Pool{New: func() any { return new(transfer.State) }} //nolint:forbidigo // spare memory is no state

// apply applies an event. Every change of phase passes through it.
func (t *transferActor) apply(ctx actor.Context, ev transfer.Event) *errcode.Error {
	c := transfer.Context{Now: time.Now(), Random: t.cfg.Random(), Node: t.cfg.Self.Node, OnWire: t.run.TakeOnWire()}
	stored := t.state.Gen.Ledger.Bytes()
	restarts := t.state.Restarts
	state := &t.state
	before := spareStates.Get().(*transfer.State) //nolint:forbidigo // spare memory is no state
	*before = *state
	effects, err := state.Apply(ev, c)
	if state.Phase.Terminal() && !before.Phase.Terminal() {
		t.keepVisible(before)
	} else {
		defer spareStates.Put(before) //nolint:forbidigo // spare memory is no state
	}
	if state.Restarts > restarts {
		t.cfg.Meter.Refetched("restart", stored)
	}
	switch ev.(type) {
	case transfer.Begun, transfer.PartsFound:
		t.partsKnown = true
	}
	t.countTakeover(ev)
	t.logChange(before)
	for _, e := range effects {
		if _, ok := e.(transfer.Halt); ok {
			t.Pending = append(slices.DeleteFunc(t.Pending, endsWithRun), stopping{t.endRun()})
			continue
		}
		t.Queue(e)
	}
	if t.spans.Follow(t.rec, before, state) {
		t.Queue(transfer.Persist{}) // before there are bytes
	}
	t.reviewTrial()
	t.limitRate()
	if err == nil && t.changed() {
		t.publish(ctx)
	}
	return err
}

// etag returns the ETag of the record.
func (t *transferActor) etag() string { return t.rec.ETag() }

// store returns the destination's store; nil for an upload.
func (t *transferActor) store() backend.PartWriter {
	return t.cfg.Stores.DestinationStore(&t.state.Spec)
}
