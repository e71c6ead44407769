package shardactor

import (
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/internal/sharding/ownership"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// A transfer without an actor is shown from its record, but scheduled by its entry. If the two disagree,
// the record decides. Otherwise a transfer could look unfinished forever.

// entryContradicted reports that the record of a transfer does not fit an entry.
type entryContradicted struct{ entry *index.Entry }

// contradicts reports whether a record is missing, or has work that an entry in some phase would never start.
func contradicts(read *message.Result, entry transfer.Phase) bool {
	if entry != transfer.PhaseIdle && entry != transfer.PhasePaused && !entry.Terminal() {
		return false
	}
	if read.Err != nil {
		return read.Err.Code == errcode.NotFound
	}
	recorded := read.Snapshot.State.Phase
	return recorded == transfer.PhaseQueued || recorded == transfer.PhaseCompleting
}

// onEntryContradicted loads a transfer again, unless an actor has changed it during the read.
func (s *shard) onEntryContradicted(ctx actor.Context, msg *entryContradicted) {
	t := s.transfers[msg.entry.ID]
	if t == nil || t.entry != msg.entry || t.pid != nil || !t.isUsable() {
		return
	}
	s.cfg.Logger.Warn("transfer differs from its record, and is loaded again", slog.String("transfer", t.id()))
	s.forgetSummary(t.id())
	s.rereadLater(ctx, t)
}

// rereadLater refuses requests for a transfer until its record, which names the owner, has been read again.
func (s *shard) rereadLater(ctx actor.Context, t *transferRow) {
	t.otherOwner = &ownership.Owner{}
	s.checkOwnersLater(ctx)
}
