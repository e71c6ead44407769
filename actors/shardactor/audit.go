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

// A transfer without an actor is shown from its record, but scheduled by its entry. If the two disagree,
// the record decides. Otherwise a transfer could look unfinished forever.

// auditDelay is how long after the end of a run its record is read again. The lease has been renewed by then, so
// it shows any later rollback of that end.
const auditDelay = 5 * time.Second

// auditDue starts the comparison of a record with its entry.
type auditDue struct{ id string }

// entryContradicted reports that the record of a transfer does not fit an entry.
type entryContradicted struct{ entry *index.Entry }

// needsNoSlot reports whether a transfer in the given phase is not competing for a slot.
func needsNoSlot(entry transfer.Phase) bool {
	return entry == transfer.PhaseIdle || entry == transfer.PhasePaused || entry.Terminal()
}

// contradicts reports whether a record is missing, or has work that an entry in some phase would never start.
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

// onAuditDue finds a record that says RUNNING again, even if no request reads it.
func (s *shard) onAuditDue(ctx actor.Context, msg *auditDue) {
	t, ok := s.find(msg.id)
	if !ok { // the deletion may be lost too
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

// restartIfStranded loads a transfer again whose actor has ended in the middle of a run.
func (s *shard) restartIfStranded(ctx actor.Context, t *transferRow) {
	if t.entry.Runs() && s.mayStart(&t.row) {
		ctx.Send(s.cfg.Admission, &admission.Release{ID: t.id()})
		s.onEntryContradicted(ctx, &entryContradicted{t.entry})
	}
}

// onEntryContradicted loads a transfer again, unless an actor has changed it during the read.
func (s *shard) onEntryContradicted(ctx actor.Context, msg *entryContradicted) {
	t, ok := s.find(msg.entry.ID)
	if !ok || t.entry != msg.entry || t.pid != nil || !t.isUsable() {
		return
	}
	s.cfg.Logger.Warn("transfer state does not match its record, reloading", slog.String("transfer", t.id()))
	s.rereadLater(ctx, t)
}

// rereadLater refuses requests for a transfer until its record, which names the owner, has been read again.
func (s *shard) rereadLater(ctx actor.Context, t *transferRow) {
	t.otherOwner = &ownership.Owner{}
	s.checkOwnersLater(ctx)
}
