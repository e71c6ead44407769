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

// A transfer that has no actor is displayed based on its stored record, but scheduled based on its index entry. If the
// two disagree, the record takes precedence; otherwise the transfer could appear unfinished forever.

// auditDelay is how long the shard waits after a transfer stops running before it rereads the record to check for a
// rollback. The node renews its lease within that time, so a later rollback also affects the lease and is detected
// there.
const auditDelay = 5 * time.Second

// auditDue triggers a comparison of a record with its index entry.
type auditDue struct{ id string }

// entryContradicted reports that a transfer's record does not match its index entry.
type entryContradicted struct{ entry *index.Entry }

// needsNoSlot reports whether a transfer in the given phase is not competing for a slot.
func needsNoSlot(entry transfer.Phase) bool {
	return entry == transfer.PhaseIdle || entry == transfer.PhasePaused || entry.Terminal()
}

// contradicts reports whether the index lists a transfer as inactive even though its stored record is missing, queued
// or completing. The shard would never start such a transfer.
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

// onAuditDue rereads the record of a transfer that recently stopped running, to check whether a state store rollback
// has reverted it to RUNNING. Otherwise that would go unnoticed until a request read the record.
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

// restartIfStranded handles a transfer that is still listed as running although its actor has stopped. It releases the
// transfer's slot and reloads it from its record.
func (s *shard) restartIfStranded(ctx actor.Context, t *transferRow) {
	if t.entry.Runs() && s.mayStart(&t.row) {
		ctx.Send(s.cfg.Admission, &admission.Release{ID: t.id()})
		s.onEntryContradicted(ctx, &entryContradicted{t.entry})
	}
}

// onEntryContradicted reloads a transfer whose index entry disagrees with its record, unless an actor updated the entry
// while the record was being read.
func (s *shard) onEntryContradicted(ctx actor.Context, msg *entryContradicted) {
	t, ok := s.find(msg.entry.ID)
	if !ok || t.entry != msg.entry || t.pid != nil || !t.isUsable() {
		return
	}
	s.cfg.Logger.Warn("transfer state does not match its record, reloading", slog.String("transfer", t.id()))
	s.rereadLater(ctx, t)
}

// rereadLater schedules a reread of the transfer's record to determine its owner. Until then, requests for the transfer
// are rejected.
func (s *shard) rereadLater(ctx actor.Context, t *transferRow) {
	t.otherOwner = &ownership.Owner{}
	s.checkOwnersLater(ctx)
}
