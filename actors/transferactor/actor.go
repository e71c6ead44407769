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

const (
	// publishInterval is how often the progress of a running transfer is published.
	publishInterval = 200 * time.Millisecond
	// quietInterval takes its place until the first response, for which hundreds of transfers may be waiting.
	quietInterval = time.Second
)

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
// effects in order; all I/O runs in goroutines that report back. The first group of fields has what the
// record stores. After a crash or a migration, a new actor starts from that record and builds the other
// fields anew.
type transferActor struct {
	*owner.Actor
	Start
	cfg *Config

	// The state and its record (snapshot.go).

	// state is the current state. It may be ahead of the record until the next write.
	state transfer.State
	// rec is the record as it was last read or written.
	rec *record.Transfer
	// recordedPhase is the phase in that record.
	recordedPhase transfer.Phase
	// epoch is the number of this owner among the owners that the transfer has had.
	epoch uint64

	// The work in progress (effects.go).

	// run has the goroutines that move the bytes. Each Halt effect ends it and begins a new one.
	run *fetch.Run
	// overdueRun is the last run that has exceeded the transfer's maximum time, or nil. A timer sets it.
	overdueRun atomic.Pointer[fetch.Run]
	// source is the source of the last Open effect and of the requests that follow.
	source backend.Opener
	// copiesFromLeader means that another transfer downloads the same URL, and this one copies its bytes.
	copiesFromLeader bool
	// partsKnown means that this actor has created the destination's multipart upload or listed its
	// parts. Until then, recorded parts may be missing because of a power loss, so the parts must
	// not be synced.
	partsKnown bool
	// moveProbe has checked that the source and the destination of a move are different files, or is nil.
	// Only the goroutines of the move use it.
	moveProbe *filemove.Probe

	// Small files, which are kept in memory and published in one step (memory.go).

	// inMemory has the content from its download until it is published, or is nil.
	inMemory *heldFile
	// preferredPut is the size in bytes up to which the destination prefers to get content in one step.
	preferredPut int64
	// flushing means that the transfer has released its slot early and only waits for the disk. It is
	// counted in Config.Syncing meanwhile.
	flushing bool

	// The transfer's share of the node, which package admission grants (requests.go, links.go).

	// granted is when the transfer last got a slot.
	granted time.Time
	// connections is how many connections the transfer may open.
	connections int
	// path counts and limits the bytes on the node's network links. It is nil before the first request.
	path *admission.Path
	// abandonErr is nil unless the host was abandoned when the transfer got its slot. The transfer
	// may then fail with this error instead of sending a request.
	abandonErr *errcode.Error
	// firstResponse is when the run got its first response. The speed that is reported to admission is
	// measured from then on.
	firstResponse firstResponse
	// flow is what the last tick has seen of a patient transfer.
	flow flow
	// position is what the last tick has seen of a stalled transfer.
	position position

	// What watchers, the shard, the log and traces are told (show.go, log.go).

	// lastReported has the values that the shard was last told.
	lastReported outline
	// shown is the progress of the last snapshot.
	shown shownPosition
	// nextTick is the timer for the next publication of progress, or nil. published is the time of the last one.
	nextTick  *time.Timer
	published time.Time
	// suspended means that the lease of a service was late at the last tick, so the transfer is shown as
	// waiting for the state store.
	suspended bool
	// beforeEnd is the last state before the transfer ended. Watchers see it until the end is recorded,
	// because a crash would undo an end that is not.
	beforeEnd *transfer.State
	// unrecordedEnd describes that end. It goes to the log and the metrics once it is recorded.
	unrecordedEnd *Outcome
	spans         tracing.Spans

	// Taking the transfer over from an earlier owner (takeover.go, trial.go).

	// takeoverReason is why the transfer was claimed from another incarnation. It is "" if there
	// was no takeover, or once the transfer runs.
	takeoverReason takeover
	// crashTrial is nil unless several nodes in a row have died while they had this transfer. A node runs
	// such transfers one at a time, to find the one that causes the crashes. crashTrial is set while the
	// transfer waits for that trial and during the trial.
	crashTrial *trial

	// Handing the transfer to its next owner (leave.go).

	// leaving means that the transfer is being released to its next owner.
	leaving bool
	// awaitsPublication means that the release waits until the file has its final name.
	awaitsPublication bool
	// leavingReason is why, or "" on a node without a cluster.
	leavingReason transfer.EndReason
	// runWithUnsentRequest is the last run that did not start a request of an upload because the run was
	// already finishing. The state counts that request as sent, so the handover must correct it.
	runWithUnsentRequest *fetch.Run

	// Cleaning up and deleting the record (remove.go, purge.go).

	// removals counts the unfinished uploads that are being removed. The actor stops only after them.
	removals removals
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
	t.Actor = owner.New(start.ID, t, cfg.NewScope)
	return t
}

// Receive implements actor.Actor.
func (t *transferActor) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *message.StopAll:
		t.onStopAll(ctx, msg)
		return
	case *message.AskPins:
		msg.Respond(ctx, !t.Owns() || t.pins()) // a slot may be waiting for the record to be read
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
		if t.awaitsPublication && !t.publishes() {
			t.endPublicationWait(ctx)
		}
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
	case *publicationOverdue:
		t.endPublicationWait(ctx)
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
		if t.state.Phase.Terminal() && t.recordedPhase == t.state.Phase {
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
	t.inMemory.drop()
	t.endFlushing()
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
	_ = t.apply(ctx, msg.event)
	if _, opened := msg.event.(transfer.Opened); opened && t.nextTick != nil && t.nextTick.Stop() {
		t.nextTick.Reset(publishInterval)
	}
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

// spareStates recycles the copy of the state that apply makes for each event, because a state takes 3 KiB. No
// other goroutine sees these copies. The linter forbids package sync in actors, since they must share no state.
var spareStates = sync.Pool{New: func() any { return new(transfer.State) }} //nolint:forbidigo // the pool only recycles memory

// apply applies an event. Every change of phase passes through it.
func (t *transferActor) apply(ctx actor.Context, ev transfer.Event) *errcode.Error {
	c := transfer.Context{Now: time.Now(), Random: t.cfg.Random(), Node: t.cfg.Self.Node, OnWire: t.run.TakeOnWire()}
	stored := t.state.Gen.Ledger.Bytes()
	restarts := t.state.Restarts
	state := &t.state
	before := spareStates.Get().(*transfer.State) //nolint:forbidigo // the pool only recycles memory
	*before = *state
	effects, err := state.Apply(ev, c)
	if state.Phase.Terminal() && !before.Phase.Terminal() {
		t.keepVisible(before)
	} else {
		defer spareStates.Put(before) //nolint:forbidigo // the pool only recycles memory
	}
	if state.Restarts > restarts {
		t.cfg.Meter.Refetched("restart", stored)
	}
	switch ev.(type) {
	case transfer.Begun, transfer.PartsFound:
		t.partsKnown = true
	}
	t.countTakeover(ev)
	t.reportAttempt(ctx, ev, before)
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
