package shardactor

import (
	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/scheduling/admission"
	"godwit/transfer/request"
)

// proceed starts the next step of a waiting transfer: join its completion group, request a turn
// from its transfer group, request a slot, or clean up.
func (s *shard) proceed(ctx actor.Context, t *transferRow) {
	switch e := t.entry; {
	case t.otherOwner != nil || s.leaving:
	case !e.Joined && !e.Terminal():
		s.joinIfNeeded(ctx, t)
	case e.WantsSlot && e.Group() != "" && !e.HasPermit:
		s.reportToGroup(ctx, t)
	case e.WantsSlot:
		ctx.Send(s.cfg.Admission, &admission.Request{
			ID:        e.ID,
			ReplyTo:   ctx.Self(),
			Host:      e.Host(),
			Login:     e.Login(),
			Group:     e.Group(),
			Priority:  e.Priority(),
			Rank:      request.Rank(e.Priority(), e.Created()),
			Started:   e.Started,
			NotBefore: e.NotBefore(),
			LongRetry: e.SharesProbes(),
		})
	case e.NeedsCleanup:
		s.activate(ctx, t, nil)
	}
}

// whyQueued returns why a queued transfer may not request a slot yet, "" if it may.
func (s *shard) whyQueued(t *transferRow) string {
	switch {
	case s.isClosed() && t.entry.WantsSlot && !t.entry.Runs():
		return "transfer is moving to another node"
	case t.restarting:
		return "transfer worker crashed and will restart shortly"
	case !t.entry.Joined && t.entry.WantsSlot:
		return "completion group " + t.entry.CompletionGroup() + " has not confirmed the transfer yet"
	}
	return ""
}
