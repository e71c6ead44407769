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

// HandleFailure handles a panic of a record's actor. The actor restarts from the record after a
// growing delay, and is given up after owner.CrashLimit crashes. HandleFailure runs in the shard's
// own mailbox.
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

// superviseTransfer also frees the transfer's slot, and records a quarantine.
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
	s.cfg.Logger.Error("transfer actor restarts",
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

// countCrash counts a crash. The count is reset only by the passing of time, because a transfer may
// wait in the queue between two crashes.
func (t *transferRow) countCrash(now time.Time) int {
	if t.crashed != nil && now.Sub(*t.crashed) > owner.CrashWindow {
		t.crashes = 0
	}
	t.crashes++
	t.crashed = &now
	return t.crashes
}

// restarted reports that a crashed actor was started again.
type restarted struct{ pid *actor.PID }

func (s *shard) onRestarted(msg *restarted) {
	if t, ok := s.actors[msg.pid.Id].(*transferRow); ok {
		t.restarting = false
	}
}

// quarantinedRecord is the result of recording a quarantine.
type quarantinedRecord struct {
	id       string
	snapshot *record.Snapshot
	err      error
}

// quarantine marks a transfer as failed, also in its record.
func (s *shard) quarantine(sys *actor.ActorSystem, t *transferRow, reason any) {
	id := t.entry.ID
	t.fault = record.Quarantined(record.TransferAt(id), fmt.Errorf("%v", reason))
	t.edit().Fail(t.fault.Code)
	s.cfg.Index.Put(t.entry)
	fault := t.fault
	self := s.self
	panics.Go(s.scope, func() {
		snap, err := s.recordFault(s.scope, id, fault)
		sys.Root.Send(self, &quarantinedRecord{id: id, snapshot: snap, err: err})
	})
}

// recordFault records that a transfer has failed, unless it has ended already.
func (s *shard) recordFault(ctx context.Context, id string, fault *errcode.Error) (*record.Snapshot, error) {
	rec, err := s.cfg.Records.ReadWithRetry(ctx, id)
	if err != nil {
		return nil, err
	}
	state := rec.State()
	if !state.Phase.Terminal() {
		// The effects are left to the transfer's next actor, which finds them in the record.
		_, _ = state.Apply(transfer.Quarantine{Err: fault}, transfer.Context{Now: time.Now(), Node: s.cfg.Self.Node})
		if err := s.write(ctx, rec, state, rec.Envelope.GetEpoch()); err != nil {
			return nil, err
		}
		s.cfg.ReportEnd(transferactor.OutcomeOf(state, state.Done()))
	}
	return &record.Snapshot{
		State:    *state,
		Node:     s.cfg.Self.Node,
		Epoch:    rec.Envelope.GetEpoch(),
		Sequence: rec.Envelope.GetSequence(),
		ETag:     rec.ETag(),
		OnWire:   state.OnWire,
	}, nil
}

// onQuarantined allows a user to retry a quarantined transfer once that is recorded.
func (s *shard) onQuarantined(msg *quarantinedRecord) {
	t, ok := s.transfers[msg.id]
	if !ok || msg.err != nil {
		s.cfg.Logger.Error("quarantine not recorded", slog.String("transfer", msg.id), slog.Any("error", msg.err))
		return
	}
	e := index.EntryOf(&msg.snapshot.State)
	e.NeedsCleanup = false
	t.fault = nil
	t.crashes = 0
	t.entry = &e
	s.cfg.Index.Put(t.entry)
	s.cfg.Publish(msg.id, msg.snapshot)
}
