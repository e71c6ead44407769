package shardactor

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/scheduling/admission"
	"godwit/internal/panics"
	"godwit/transfer/request"
)

// proceed starts a waiting transfer's next step: joining its completion group, requesting a permit from its transfer
// group, requesting a slot, or cleaning up.
func (s *shard) proceed(ctx actor.Context, t *transferRow) {
	switch e := t.entry; {
	case t.otherOwner != nil || s.leaving:
	case !e.Joined && !e.Terminal():
		s.joinIfNeeded(ctx, t)
	case e.WantsSlot && t.lacksPermit():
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

// maxReportWait limits how long an unreachable transfer group can delay the creation of a member.
const maxReportWait = time.Second

// respondWhenQueued responds to a create request once the transfer's group, if any, has been told about the transfer.
// If it responded earlier, the client's next transfer could reach the group first and start out of order.
func (s *shard) respondWhenQueued(ctx actor.Context, t *transferRow, creator *actor.PID, answer *message.Result) {
	if t.report == nil {
		ctx.Send(creator, answer)
		return
	}
	root := ctx.ActorSystem().Root
	reported := t.report.done
	panics.Go(s.scope, func() {
		select {
		case <-reported:
		case <-time.After(maxReportWait):
		}
		root.Send(creator, answer)
	})
}

// whyQueued returns the reason why a queued transfer cannot request a slot yet, or "" if it can.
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
