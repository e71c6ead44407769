package shardactor

import (
	"context"
	"errors"
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/record"
	"godwit/actors/transferactor"
	"godwit/internal/panics"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// Joining a completion group takes two writes: first the transfer's record references the group, and then the group's
// record references the transfer. The create request gets its response only after both writes.

// creator holds the request that created a transfer, and its pending response.
type creator struct {
	to      *actor.PID
	answer  *message.Result
	rec     *record.Transfer
	refused *errcode.Error // why the completion group rejected the transfer
}

type (
	// joined is the result of a request to join a completion group.
	joined struct {
		id, completion string
		err            *errcode.Error
	}
	// retryJoin triggers another attempt to join the completion group.
	retryJoin struct{ id string }
	// memberRejected reports that a rejected transfer's record was deleted.
	memberRejected struct{ id string }
)

// join asks a transfer's completion group to accept it as a member.
func (s *shard) join(ctx actor.Context, t *transferRow) {
	if t.joining {
		return
	}
	t.joining = true
	id := t.entry.ID
	completion := t.entry.CompletionGroup()
	created := t.entry.Created()
	requested := t.creator != nil || t.adding
	self := ctx.Self()
	root := ctx.ActorSystem().Root
	panics.Go(s.scope, func() {
		c, cancel := context.WithTimeout(s.scope, entity.AskTimeout)
		defer cancel()
		msg := &joined{id: id, completion: completion, err: record.OutcomeUnknown(id)}
		defer root.Send(self, msg) // after a panic too, so that the join is retried
		if requested {
			msg.err = groups.Join(c, s.cfg.Completions.Cluster, completion, id)
		} else {
			msg.err = groups.ResumeJoin(c, s.cfg.Completions.Cluster, completion, id, created)
		}
	})
}

// onJoined handles the result of a join request. It starts the transfer if the group accepted it, rejects it if the
// group did not, and retries if the outcome is unknown.
func (s *shard) onJoined(ctx actor.Context, msg *joined) {
	t, ok := s.transfers[msg.id]
	if !ok {
		return
	}
	t.joining = false
	switch {
	case t.entry.CompletionGroup() != msg.completion:
		// The transfer was moved to a different group meanwhile.
		s.joinIfNeeded(ctx, t)
	case msg.err == nil:
		t.edit().Joined = true
		if t.entry.Terminal() { // such as a download whose file already existed
			s.reportToCompletion(msg.completion, msg.id, t.entry.Phase())
		}
		s.accept(ctx, t)
	case msg.err.Code.Class() == errcode.Refused:
		s.rejectMember(ctx, t, msg.err)
	default:
		s.reportUnconfirmed(ctx, t, msg.err)
		owner.SendLater(ctx, entity.RetryInterval, &retryJoin{id: msg.id})
	}
}

func (s *shard) onRetryJoin(ctx actor.Context, msg *retryJoin) {
	if t, ok := s.transfers[msg.id]; ok {
		s.joinIfNeeded(ctx, t)
	}
}

// joinIfNeeded adds a transfer to its completion group if this node owns it and it is not known to be a member yet.
func (s *shard) joinIfNeeded(ctx actor.Context, t *transferRow) {
	if t.mayJoin() && !s.leaving && t.entry.CompletionGroup() != "" {
		s.join(ctx, t)
	}
}

// mayJoin reports whether the transfer is unfinished, belongs to this node, and has not joined a completion group.
func (t *transferRow) mayJoin() bool {
	return t.otherOwner == nil && !t.entry.Joined && !t.entry.Terminal()
}

// accept is called when a completion group accepts a transfer. It delivers any stashed requests, queues the transfer,
// and responds to the create request.
func (s *shard) accept(ctx actor.Context, t *transferRow) {
	t.adding = false
	c := t.creator
	if c != nil && t.entry.WantsSlot {
		s.cacheRecord(t, &transferactor.Created{Record: c.rec, View: c.answer.View})
	}
	s.deliverStashed(ctx, t)
	s.proceed(ctx, t)
	if c != nil {
		s.respondWhenQueued(ctx, t, c.to, c.answer)
	}
}

// createdTwice handles a repeated create request for a transfer that may not have joined its completion group yet. It
// holds the request until the group responds. It returns false if there is no need to wait.
func (s *shard) createdTwice(ctx actor.Context, t *transferRow, msg *message.Create, sender *actor.PID) bool {
	if t.writing || !t.mayJoin() || t.adding {
		return false
	}
	t.writing = true
	t.stash(msg, sender)
	s.joinIfNeeded(ctx, t)
	return true
}

// reportUnconfirmed is called when a new transfer's completion group does not respond. It tells the clients that are
// waiting for the creation that the outcome is unknown and that they should retry.
func (s *shard) reportUnconfirmed(ctx actor.Context, t *transferRow, err *errcode.Error) {
	if t.creator == nil && !t.writing {
		return
	}
	e := *record.OutcomeUnknown(t.entry.ID)
	e.Message = "completion group is not responding; retry the request with the same ID"
	e.Err = errors.Join(record.ErrOutcomeUnknown, err)
	if t.creator != nil {
		ctx.Send(t.creator.to, &message.Result{Err: &e})
	}
	for _, h := range t.unstash() {
		owner.Refuse(ctx, h.Sender, &e)
	}
	s.deliverStashed(ctx, t)
}

func (s *shard) deliverStashed(ctx actor.Context, t *transferRow) {
	t.creator = nil
	t.writing = false
	for _, h := range t.unstash() {
		s.deliver(ctx, t, h.Message, h.Sender)
	}
	s.maybeLeave(ctx)
}

// rejectMember handles a transfer that was rejected by its completion group. If the create request is still pending,
// the transfer is deleted. Otherwise it is canceled, unless it was added to the group after creation or the group does
// not exist, in which case it is only removed from the group.
func (s *shard) rejectMember(ctx actor.Context, t *transferRow, why *errcode.Error) {
	if t.creator == nil {
		var ev transfer.Event = transfer.Cancel{
			By:     "godwit",
			Reason: "completion group was enabled before the transfer could join it",
		}
		none := ""
		if t.adding || why.Code == errcode.CompletionNotFound {
			ev = transfer.Update{CompletionGroup: &none}
		}
		t.edit().Joined = true
		t.adding = false
		s.deliverStashed(ctx, t)
		s.deliver(ctx, t, &message.Command{ID: t.entry.ID, Event: ev}, nil)
		return
	}
	t.creator.refused = why
	id := t.entry.ID
	rec := t.creator.rec
	s.scope.Go(ctx, func(c context.Context) any {
		if err := s.cfg.Records.Delete(c, rec.Key, rec.Version); err != nil {
			s.cfg.Logger.WarnContext(c, "failed to remove record", slog.String("transfer", id), slog.Any("error", err))
		}
		return &memberRejected{id: id}
	})
}

func (s *shard) onMemberRejected(ctx actor.Context, msg *memberRejected) {
	t, ok := s.transfers[msg.id]
	if !ok || t.creator == nil {
		return
	}
	s.cfg.Index.Remove(t.entry)
	ctx.Send(t.creator.to, &message.Result{Err: t.creator.refused})
	for _, h := range t.stashed {
		if _, again := h.Message.(*message.Create); again {
			owner.Refuse(ctx, h.Sender, t.creator.refused)
			continue
		}
		owner.Refuse(ctx, h.Sender, record.NotFound(msg.id))
	}
	delete(s.transfers, msg.id)
	s.maybeLeave(ctx)
}

// reportToCompletion reports a member's phase to its completion group. If the message is lost, the group finds the
// phase by polling.
func (s *shard) reportToCompletion(completion, id string, phase transfer.Phase) {
	panics.Go(s.scope, func() {
		c, cancel := context.WithTimeout(s.scope, entity.AskTimeout)
		defer cancel()
		// An error is expected if the group has been deleted, and is ignored.
		if groups.ReportMember(c, s.cfg.Completions.Cluster, completion, id, phase) == nil {
			s.cfg.Completions.Reached(groups.PointMemberReported)
		}
	})
}
