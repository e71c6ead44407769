package shardactor

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/actors/transferactor"
	"godwit/internal/panics"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// HandleFailure is the shard's supervisor strategy. A child that panics is restarted from its record with exponential
// backoff, and is quarantined after owner.CrashLimit restarts. It runs in the shard's own mailbox.
func (s *shard) HandleFailure(sys *actor.ActorSystem, sup actor.Supervisor, child *actor.PID, _ *actor.RestartStatistics, reason, _ any) {
	switch r := s.actors[child.Id].(type) {
	case *transferRow:
		s.superviseTransfer(sys, sup, r, reason)
	case *entityRow:
		s.superviseEntity(sup, r, reason)
	default:
		sup.StopChildren(child)
	}
}

// superviseEntity handles a crash of any actor other than a transfer. It restarts the actor with backoff, or stops it after too
// many crashes.
func (s *shard) superviseEntity(sup actor.Supervisor, r *entityRow, reason any) {
	child := r.pid
	r.crashes++
	if r.crashes > owner.CrashLimit || s.leaving || r.stopping {
		r.fault = record.Quarantined(r.at, fmt.Errorf("%v", reason))
		r.stopping = true
		sup.StopChildren(child)
		return
	}
	delay := errcode.Backoff(r.crashes, s.cfg.Random())
	time.AfterFunc(delay, panics.Guard(s.scope, func() { sup.RestartChildren(child) }))
}

// superviseTransfer handles a crash of a transfer actor. It releases the concurrency slot and restarts the actor with backoff.
// After too many crashes, it marks the transfer as failed.
func (s *shard) superviseTransfer(sys *actor.ActorSystem, sup actor.Supervisor, t *transferRow, reason any) {
	child := t.pid
	if t.stopping || s.leaving {
		sup.StopChildren(child)
		return
	}
	sys.Root.Send(s.cfg.Admission, &admission.Release{ID: t.entry.ID})
	if t.countCrash(time.Now()) > owner.CrashLimit {
		t.stopping = true
		s.quarantine(sys, t, reason)
		sup.StopChildren(child)
		return
	}
	delay := errcode.Backoff(t.crashes, s.cfg.Random())
	s.cfg.Logger.Error("restarting transfer actor",
		slog.String("transfer", t.entry.ID), slog.Int("crashes", t.crashes), slog.Duration("delay", delay))
	t.restarting = true
	t.sent++
	sys.Root.Send(child, &message.Numbered{Number: t.sent})
	self := s.self
	time.AfterFunc(delay, panics.Guard(s.scope, func() {
		sup.RestartChildren(child)
		sys.Root.Send(self, &restarted{pid: child})
	}))
}

// countCrash increments and returns the number of recent crashes.
func (t *transferRow) countCrash(now time.Time) int {
	// A transfer may be requeued between crashes, so reset the count only after a long enough period without one.
	if t.crashed != nil && now.Sub(*t.crashed) > owner.CrashWindow {
		t.crashes = 0
	}
	t.crashes++
	t.crashed = &now
	return t.crashes
}

// restarted reports that a crashed actor was restarted.
type restarted struct{ pid *actor.PID }

func (s *shard) onRestarted(msg *restarted) {
	if t, ok := s.actors[msg.pid.Id].(*transferRow); ok {
		t.restarting = false
	}
}

// quarantinedRecord is sent after attempting to save the failure of a transfer that kept crashing.
type quarantinedRecord struct {
	id   string
	view *record.View
	err  error
}

// quarantine marks a transfer that keeps crashing as failed, both in the index and in the state store.
func (s *shard) quarantine(sys *actor.ActorSystem, t *transferRow, reason any) {
	id := t.entry.ID
	t.fault = record.Quarantined(record.TransferAt(id), fmt.Errorf("%v", reason))
	t.edit().Fail(t.fault.Code)
	s.cfg.Index.Put(t.entry)
	fault := t.fault
	self := s.self
	panics.Go(s.scope, func() {
		view, err := s.recordFault(s.scope, id, fault)
		sys.Root.Send(self, &quarantinedRecord{id: id, view: view, err: err})
	})
}

// recordFault persists a transfer's failure, unless it has already finished.
func (s *shard) recordFault(ctx context.Context, id string, fault *errcode.Error) (*record.View, error) {
	rec, err := s.cfg.Records.ReadWithRetry(ctx, id)
	if err != nil {
		return nil, err
	}
	state := rec.State()
	if !state.Phase.Terminal() {
		// Discard the follow-up actions that Apply returns. They are recomputed when the transfer is next loaded.
		_, _ = state.Apply(transfer.Quarantine{Err: fault}, transfer.Context{Now: time.Now(), Node: s.cfg.Self.Node})
		if err := s.write(ctx, rec, state, rec.Envelope.GetEpoch()); err != nil {
			return nil, err
		}
		s.cfg.ReportEnd(transferactor.OutcomeOf(state, state.Done()))
	}
	view := &record.View{State: *state, OnWire: state.OnWire}
	rec.Identify(view)
	view.Node = s.cfg.Self.Node
	return view, nil
}

// onQuarantined updates the index once a crashing transfer's failure has been saved, so that the user can retry the transfer.
func (s *shard) onQuarantined(msg *quarantinedRecord) {
	t, ok := s.transfers[msg.id]
	if !ok || msg.err != nil {
		s.cfg.Logger.Error("failed to record quarantine", slog.String("transfer", msg.id), slog.Any("error", msg.err))
		return
	}
	e := index.EntryOf(&msg.view.State)
	e.NeedsCleanup = false
	t.fault = nil
	t.crashes = 0
	t.entry = &e
	s.cfg.Index.Put(t.entry)
	s.cfg.Publish(msg.id, msg.view)
}
