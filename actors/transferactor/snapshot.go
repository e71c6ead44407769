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
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// The actor persists a snapshot of its whole state in the transfer's record, with a conditional write.
// After a panic, a restart or a migration, the next actor loads that snapshot and resumes from it.
//
// The persisted snapshot is the transfer.State, which persist encodes into a [record.Transfer]. The type
// [record.Snapshot] is not written to the store. It is the copy of the state that watchers get (show.go).

// usualEffects is how many effects a small download has.
const usualEffects = 8

// Load implements owner.Logic.
func (t *transferActor) Load(ctx actor.Context) {
	t.Pending = make([]any, 0, usualEffects)
	t.run = fetch.NewRun(t.Scope)
	t.run.Require(t.cfg.AwaitLease)
	t.spans = tracing.Spans{Tracer: t.cfg.Tracer, Node: t.cfg.Self.Node}
	if t.First != nil {
		t.Hold(*t.First)
		t.First = nil
	}
	if given := t.Given; given != nil {
		t.Given = nil
		t.onLoaded(ctx, &recordLoaded{rec: given.Record, state: &given.Snapshot.State})
		return
	}
	rec := t.Read
	gained := t.Gained
	priority := storage.PriorityNormal
	t.Read = nil
	if t.Interrupted {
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
			rec:    rec,
			state:  state,
			theirs: t.cfg.HasOtherOwner(c, rec),
			died:   t.cfg.ownerDied(c, rec),
			reason: t.cfg.takeoverOf(c, rec.Envelope, state, gained),
		}
	})
}

// onLoaded starts the actor's work with the loaded record. A record of a different incarnation is
// claimed by the first write, which the Recovered event triggers.
func (t *transferActor) onLoaded(ctx actor.Context, msg *recordLoaded) {
	if msg.err != nil {
		refusal := msg.err
		if refusal.Code == errcode.NotFound { // the request may be one to create the transfer again
			refusal = record.NotHere(t.ID)
		}
		t.Lose(ctx, refusal)
		ctx.Send(t.Reports, &Lost{ID: t.ID, Err: msg.err})
		return
	}
	owner := msg.rec.Envelope.GetOwner()
	if msg.theirs {
		t.Lose(ctx, record.OwnedElsewhere(t.cfg.Alone, t.ID))
		ctx.Send(t.Reports, &Lost{ID: t.ID, Err: record.NotOwner(t.ID)})
		return
	}
	t.rec = msg.rec
	t.state = *msg.state
	record.UseMonotonicClock(&t.state, time.Now())
	t.recordedPhase = t.state.Phase
	if store := t.store(); store != nil {
		t.state.Traits = ends.Traits(store)
	}
	t.preferredPut = t.state.Traits.MaxPut
	t.state.Traits.MaxPut = t.maxPut()
	t.state.Traits.Checkpoint = max(t.state.Traits.Checkpoint, t.cfg.Checkpoint)
	t.epoch = t.rec.Envelope.Epoch
	mine := owner.GetNode() == t.cfg.Self.Node && owner.GetIncarnation() == t.cfg.Self.Incarnation && !owner.GetReleased()
	if !mine {
		t.epoch++
	}
	// A new actor has no work in progress, whatever has ended the last one.
	abandoned := !t.state.Phase.Terminal() && !t.state.Dormant()
	// An ended transfer needs no owner until it changes.
	if ended := t.state.Phase.Terminal() && t.state.Dormant(); !ended && (!mine || t.Recovered || abandoned) {
		if !mine {
			t.takeoverReason = msg.reason
			t.cfg.Logger.Info("transfer claimed", slog.String("transfer", t.ID), slog.Uint64("epoch", t.epoch),
				slog.String("from", owner.GetNode()), slog.String("reason", string(t.takeoverReason)),
				slog.String("host", t.state.Server().Host()), slog.Int64("bytes", t.state.Done()))
		}
		held := !mine && t.cfg.Holds(t.rec)
		t.spans.TakeOver(t.rec, &t.state, held)
		_ = t.apply(ctx, transfer.Recovered{Hold: held, Died: msg.died, LostAt: t.lostAt(owner.GetNode())})
	}
	t.Recovered = false
	t.Own(ctx)
}

// persist writes the current state to the record. Pending effects wait for the write.
func (t *transferActor) persist(ctx actor.Context, releasing bool) {
	for len(t.Pending) > 0 && t.Pending[0] == any(transfer.Persist{}) {
		t.Pending = t.Pending[1:]
	}
	owner := t.cfg.Records.Writer(t.cfg.Self.Record())
	owner.Released = releasing
	body, env, err := t.rec.Encode(&t.state, owner, t.epoch, t.cfg.Records.Sealer)
	if err != nil {
		panic(err)
	}
	key := t.rec.Key
	version := t.rec.Version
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
	case releasing, t.leaving, t.Interrupted && t.takeoverReason != "":
		return storage.PriorityHandover
	case t.onlyProgressed():
		return storage.PriorityProgress
	}
	return storage.PriorityNormal
}

// onlyProgressed reports whether the next write records only progress, with nothing waiting for the
// write.
func (t *transferActor) onlyProgressed() bool {
	running := t.state.Phase == transfer.PhaseRunning && t.recordedPhase == transfer.PhaseRunning
	return running && t.rec.Envelope.GetEpoch() == t.epoch && len(t.Pending) == 0
}

// syncParts returns a function that syncs the stored parts before they are recorded. If some could
// not be written, the parts are listed again.
func (t *transferActor) syncParts(ctx actor.Context) func(context.Context) {
	up := t.state.Gen.Upload
	if !t.partsKnown || t.state.Phase.Terminal() || t.state.Phase == transfer.PhaseCompleting || up == (transfer.UploadRef{}) || t.state.Gen.Ledger.Bytes() == 0 {
		return func(context.Context) {}
	}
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
		t.rec.Wrote(msg.env, msg.ver)
		if msg.phase.Terminal() && t.unrecordedEnd != nil {
			t.cfg.ReportEnd(*t.unrecordedEnd)
			t.unrecordedEnd = nil
		}
		if msg.phase == transfer.PhaseCompleted && t.recordedPhase != msg.phase && !t.state.HasLeftovers() {
			t.cfg.Stores.Release(t.ID)
		}
		if t.cfg.MayRollBack && t.recordedPhase == transfer.PhaseRunning && msg.phase != t.recordedPhase {
			ctx.Send(t.Reports, &RunEnded{ID: t.ID})
		}
		t.recordedPhase = msg.phase
		t.publishRecorded(ctx)
	}
}

// fenced stops the actor's work because another owner has taken over the record.
func (t *transferActor) fenced(ctx actor.Context) {
	t.cfg.Logger.Warn("transfer lost to another owner", slog.String("transfer", t.ID), slog.Uint64("epoch", t.epoch))
	t.run.Stop()
	t.Lose(ctx, record.OwnedElsewhere(t.cfg.Alone, t.ID))
	t.refusePurgers(ctx, record.OwnedElsewhere(t.cfg.Alone, t.ID))
	ctx.Send(t.cfg.Admission, &admission.Release{ID: t.ID})
	ctx.Send(t.Reports, &Lost{ID: t.ID, Err: record.NotOwner(t.ID)})
}
