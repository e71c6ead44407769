package shardactor

import (
	"context"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/transferactor"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// A transfer without an actor is displayed from its record, but scheduled from its index entry. If the two disagree,
// the record wins. Otherwise a transfer could appear unfinished forever.

// auditDelay is how long after a run finishes its record is reread. The lease is renewed within that time, so any later
// rollback of the final write is detected through the lease.
const auditDelay = 5 * time.Second

// auditDue triggers a comparison of a record with its index entry.
type auditDue struct{ id string }

// entryContradicted reports that a transfer's record does not match its index entry.
type entryContradicted struct{ entry *index.Entry }

// needsNoSlot reports whether a transfer in the given phase is not competing for a slot.
func needsNoSlot(entry transfer.Phase) bool {
	return entry == transfer.PhaseIdle || entry == transfer.PhasePaused || entry.Terminal()
}

// contradicts reports whether an index entry in the given phase is inactive although its record is missing, queued or
// completing. The shard would never start such a transfer.
func contradicts(read *message.Result, entry transfer.Phase) bool {
	if !needsNoSlot(entry) {
		return false
	}
	if read.Err != nil {
		return read.Err.Code == errcode.NotFound
	}
	recorded := read.View.State.Phase
	return recorded == transfer.PhaseQueued || recorded == transfer.PhaseCompleting
}

func auditLater(ctx actor.Context, msg *transferactor.RunEnded) {
	owner.SendLater(ctx, auditDelay, &auditDue{msg.ID})
}

// onAuditDue detects a record that was rolled back to RUNNING, even if no request reads it.
func (s *shard) onAuditDue(ctx actor.Context, msg *auditDue) {
	t, ok := s.find(msg.id)
	if !ok { // the deletion may have been rolled back too
		s.lookUp(ctx, msg.id, nil, nil)
		return
	}
	entry := t.entry
	inactive := needsNoSlot(entry.Phase())
	s.scope.Go(ctx, func(c context.Context) any {
		recorded := s.readEntry(c, msg.id).entry
		if inactive && recorded.WantsSlot {
			return &entryContradicted{entry}
		}
		return nil
	})
}

// restartIfStranded reloads a transfer whose actor stopped in the middle of a run.
func (s *shard) restartIfStranded(ctx actor.Context, t *transferRow) {
	if t.entry.Runs() && s.mayStart(&t.row) {
		ctx.Send(s.cfg.Admission, &admission.Release{ID: t.id()})
		s.onEntryContradicted(ctx, &entryContradicted{t.entry})
	}
}

// onEntryContradicted reloads a transfer, unless an actor changed it during the read.
func (s *shard) onEntryContradicted(ctx actor.Context, msg *entryContradicted) {
	t, ok := s.find(msg.entry.ID)
	if !ok || t.entry != msg.entry || t.pid != nil || !t.isUsable() {
		return
	}
	s.cfg.Logger.Warn("transfer state does not match its record, reloading", slog.String("transfer", t.id()))
	s.rereadLater(ctx, t)
}

// rereadLater rejects requests for a transfer until its record is reread to determine the owner.
func (s *shard) rereadLater(ctx actor.Context, t *transferRow) {
	t.otherOwner = &ownership.Owner{}
	s.checkOwnersLater(ctx)
}
