package transferactor

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/copying/tracing"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// The actor persists a snapshot of its whole transfer.State in the transfer's record, using a conditional write.
// After a panic, a restart or a migration, the next actor loads that snapshot and resumes from it.

// storedRecord describes the transfer's record as it was last read or written.
type storedRecord struct {
	rec   *record.Transfer
	phase transfer.Phase // the phase in rec
	epoch uint64         // the fencing token, which increases with each new owner
}

type (
	// recordLoaded is the result of Load.
	recordLoaded struct {
		rec            *record.Transfer
		state          *transfer.State
		err            *errcode.Error
		ownedElsewhere bool           // another live process still owns the record
		died           bool           // the previous owner crashed
		reason         takeoverReason // why the record changed owners, if it did
	}
	// recordSaved is the result of persist.
	recordSaved struct {
		env      *recordpb.Envelope
		ver      storage.Version
		phase    transfer.Phase
		released bool // the write released the transfer to its next owner
		fenced   bool // the write was rejected because another owner wrote first
	}
)

// usualEffects is the initial capacity of the effect queue, which is enough for a small download.
const usualEffects = 8

// Load reads the transfer's record from the state store, unless it was provided when the actor was started.
func (t *transferActor) Load(ctx actor.Context) {
	t.Pending = make([]any, 0, usualEffects)
	t.run = fetch.NewRun(t.Scope)
	t.run.Require(t.cfg.AwaitLease)
	t.reporting.spans = tracing.Spans{Tracer: t.cfg.Tracer, Node: t.cfg.Self.Node}
	if t.args.First != nil {
		t.Stash(*t.args.First)
		t.args.First = nil
	}
	if created := t.args.NewRecord; created != nil {
		t.args.NewRecord = nil
		t.onLoaded(ctx, &recordLoaded{rec: created.Record, state: &created.View.State})
		return
	}
	rec := t.args.CachedRecord
	acquiredAt := t.args.AcquiredAt
	priority := storage.PriorityNormal
	t.args.CachedRecord = nil
	if t.args.Interrupted {
		priority = storage.PriorityHandover
	}
	t.Go(ctx, func(c context.Context) any {
		c = storage.WithPriority(c, priority)
		if rec == nil {
			var err *errcode.Error
			if rec, err = t.cfg.Records.ReadWithRetry(c, t.ID); err != nil {
				return &recordLoaded{err: err}
			}
		}
		state := rec.State()
		return &recordLoaded{
			rec:            rec,
			state:          state,
			ownedElsewhere: t.cfg.HasOtherOwner(c, rec.Envelope, state),
			died:           t.cfg.ownerDied(c, rec),
			reason:         t.cfg.takeoverOf(c, rec.Envelope, state, acquiredAt),
		}
	})
}

// onLoaded restores the transfer from its record, taking it over from the previous owner if necessary.
func (t *transferActor) onLoaded(ctx actor.Context, msg *recordLoaded) {
	if msg.err != nil {
		refusal := msg.err
		if refusal.Code == errcode.NotFound { // a stashed request may be trying to recreate the transfer
			refusal = record.NotHere(t.ID)
		}
		t.Lose(ctx, refusal)
		ctx.Send(t.args.Reports, &Lost{ID: t.ID, Err: msg.err})
		return
	}
	owner := msg.rec.Envelope.GetOwner()
	if msg.ownedElsewhere {
		t.Lose(ctx, record.OwnedElsewhere(t.cfg.Alone, t.ID))
		ctx.Send(t.args.Reports, &Lost{ID: t.ID, Err: record.NotOwner(t.ID)})
		return
	}
	t.stored.rec = msg.rec
	t.state = *msg.state
	if !t.cfg.Alone {
		t.state.Spec.WindowSize = 0 // a window cannot follow a reader on another node
	}
	record.UseMonotonicClock(&t.state, time.Now())
	t.stored.phase = t.state.Phase
	if store := t.store(); store != nil {
		t.state.Traits = ends.Traits(store)
		// A service has leases instead. The claim of a frozen node would keep another from taking over.
		_, canClaim := store.(backend.Claimer)
		t.state.Traits.Claims = canClaim && t.cfg.OnDemand
	}
	t.buffer.preferredPut = t.state.Traits.MaxPut
	t.state.Traits.MaxPut = t.maxPut()
	t.state.Traits.Checkpoint = max(t.state.Traits.Checkpoint, t.cfg.Checkpoint)
	t.state.Traits.SlowCheckpoint = t.cfg.SlowCheckpoint
	t.stored.epoch = t.stored.rec.Envelope.Epoch
	mine := t.cfg.Self.Holds(msg.rec.Envelope)
	if !mine {
		t.stored.epoch++
	}
	// The previous actor stopped in the middle of an operation, so the operation must be restarted.
	abandoned := !t.state.Phase.Terminal() && !t.state.Dormant()
	// There is no need to take ownership of a finished transfer until it is modified.
	ended := t.state.Phase.Terminal() && t.state.Dormant()
	needsRecovery := !mine || t.args.Recovered || abandoned
	if needsRecovery && !ended {
		if !mine {
			t.takeover.reason = msg.reason
			t.cfg.Logger.Info("transfer claimed", slog.String("transfer", t.ID), slog.Uint64("epoch", t.stored.epoch),
				slog.String("from", owner.GetNode()), slog.String("reason", string(t.takeover.reason)),
				slog.String("host", t.state.Server().Host()), slog.Int64("bytes", t.state.Done()))
		}
		held := !mine && t.cfg.Holds(t.stored.rec)
		t.reporting.spans.TakeOver(t.stored.rec, &t.state, held)
		_ = t.apply(ctx, transfer.Recovered{Hold: held, Died: msg.died, LostAt: t.lostAt(owner.GetNode())})
	}
	t.args.Recovered = false
	t.Own(ctx)
}

// persist writes the current state to the record. Queued effects wait until the write completes.
func (t *transferActor) persist(ctx actor.Context, releasing bool) {
	for len(t.Pending) > 0 && t.Pending[0] == any(transfer.Persist{}) {
		t.Pending = t.Pending[1:]
	}
	owner := t.cfg.Records.Writer(t.cfg.Self.Record())
	owner.Released = releasing
	body, env, err := t.stored.rec.Encode(&t.state, owner, t.stored.epoch, t.cfg.Records.Sealer)
	if err != nil {
		panic(err)
	}
	key := t.stored.rec.Key
	version := t.stored.rec.Version
	phase := t.state.Phase
	syncParts := t.syncParts(ctx)
	dropSource := t.dropSource()
	priority := t.writePriority(releasing)
	t.Await(ctx, func(c context.Context) any {
		syncParts(c)
		v, err := t.cfg.Records.Write(storage.WithPriority(c, priority), key, version, body)
		if err != nil && !errors.Is(err, record.ErrFenced) {
			return nil // the actor is being stopped
		}
		if err == nil {
			dropSource(c)
		}
		return &recordSaved{env: env, ver: v, phase: phase, released: releasing, fenced: err != nil}
	})
}

// writePriority returns the priority of the next write.
func (t *transferActor) writePriority(releasing bool) storage.Priority {
	switch {
	case releasing, t.handoff.started, t.args.Interrupted && t.takeover.reason != "":
		return storage.PriorityHandover
	case t.onlyProgressed():
		return storage.PriorityProgress
	}
	return storage.PriorityNormal
}

// onlyProgressed reports whether the next write only saves progress, and is therefore not urgent.
func (t *transferActor) onlyProgressed() bool {
	running := t.state.Phase == transfer.PhaseRunning && t.stored.phase == transfer.PhaseRunning
	return running && t.stored.rec.Envelope.GetEpoch() == t.stored.epoch && len(t.Pending) == 0
}

// syncParts returns a function that flushes downloaded parts to disk. Call it before saving the progress.
func (t *transferActor) syncParts(ctx actor.Context) func(context.Context) {
	up := t.state.Gen.Upload
	resumesAfterReboot := t.state.Gen.Discarded == 0 // a new reader needs the discarded bytes
	ending := t.state.Phase.Terminal() || t.state.Phase == transfer.PhaseCompleting
	if !t.io.partsKnown || !resumesAfterReboot || ending {
		return func(context.Context) {}
	}
	stored := t.state.Gen.Ledger.Bytes()
	if up == (transfer.UploadRef{}) || stored == 0 {
		return func(context.Context) {}
	}
	littleAtRisk := t.io.flushed > 0 && stored-t.io.flushed < transfer.CheckpointBytes
	// Other nodes copy the parts that the record lists, and over NFS they see only flushed data.
	if t.cfg.Alone && t.onlyProgressed() && littleAtRisk {
		return func(context.Context) {} // after a reboot, the store verifies the parts that were not flushed
	}
	t.io.flushed = stored
	store := t.store()
	report := t.Reporter(ctx)
	return func(c context.Context) {
		err := store.Sync(c, backend.Upload(up))
		if kind := storage.KindOf(err); kind == backend.ErrPartLost || kind == storage.ErrFull {
			report(&eventReported{event: storeFailed(err)})
		}
	}
}

func (t *transferActor) onSaved(ctx actor.Context, msg *recordSaved) {
	switch {
	case msg.fenced:
		t.fenced(ctx)
	case msg.released:
		t.released(ctx)
	default:
		t.stored.rec.Wrote(msg.env, msg.ver)
		if msg.phase.Terminal() && t.reporting.unrecordedEnd != nil {
			t.cfg.ReportEnd(*t.reporting.unrecordedEnd)
			t.reporting.unrecordedEnd = nil
		}
		if t.cfg.MayRollBack && t.stored.phase == transfer.PhaseRunning && msg.phase != t.stored.phase {
			ctx.Send(t.args.Reports, &RunEnded{ID: t.ID})
		}
		t.stored.phase = msg.phase
		t.publishRecorded(ctx)
	}
}

// fenced stops the transfer because another process took ownership of it.
func (t *transferActor) fenced(ctx actor.Context) {
	t.cfg.Logger.Warn("transfer was taken over by another process", slog.String("transfer", t.ID), slog.Uint64("epoch", t.stored.epoch))
	t.run.Stop()
	t.Lose(ctx, record.OwnedElsewhere(t.cfg.Alone, t.ID))
	t.refusePurgers(ctx, record.OwnedElsewhere(t.cfg.Alone, t.ID))
	ctx.Send(t.cfg.Admission, &admission.Release{ID: t.ID})
	ctx.Send(t.args.Reports, &Lost{ID: t.ID, Err: record.NotOwner(t.ID)})
}

// etag returns the record's ETag.
func (t *transferActor) etag() string { return t.stored.rec.ETag() }
