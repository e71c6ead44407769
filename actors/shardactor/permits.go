package shardactor

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/actors/transferactor"
	"godwit/internal/panics"
	"godwit/transfer"
)

// A transfer group member requests a slot only while it holds a permit from the group. The shard reports each member's
// changes to the group, which also polls its members. After a takeover, a member that was running keeps its permit for
// a limited time; see permitGrace.

// handlePermitRequest applies a grant or revocation from the group. A running transfer that loses its permit stops
// immediately and is requeued, keeping its progress.
func (s *shard) handlePermitRequest(ctx actor.Context, t *transferRow, msg *message.PermitRequest, sender *actor.PID) {
	if t.otherOwner != nil {
		ctx.Send(sender, &message.Result{Err: record.OwnedElsewhere(s.cfg.Alone, msg.ID)})
		return
	}
	if t.entry.Group() == msg.Group {
		s.applyPermit(ctx, t, msg.Granted)
	}
	ctx.Send(sender, &message.Result{View: &record.View{}})
}

// applyPermit records that t's group granted or revoked its permit, and confirms the change to the group.
func (s *shard) applyPermit(ctx actor.Context, t *transferRow, granted bool) {
	changed := t.entry.HasPermit != granted
	if changed {
		s.setPermit(t, granted)
	}
	switch {
	case changed && granted:
		s.proceed(ctx, t)
	case changed && s.revokePermit(ctx, t):
		return // the transfer reports once it has stopped
	case !changed && !granted && t.entry.Runs():
		return // already stopping; a report now would repeat the revocation
	}
	s.reportToGroup(ctx, t)
}

func (s *shard) setPermit(t *transferRow, has bool) {
	t.edit().HasPermit = has
	s.cfg.Index.Put(t.entry)
}

// revokePermit withdraws the slot request or stops the transfer. It reports whether it stopped the transfer.
func (s *shard) revokePermit(ctx actor.Context, t *transferRow) bool {
	if !t.isActive() || !t.entry.WantsSlot {
		ctx.Send(s.cfg.Admission, &admission.Release{ID: t.entry.ID})
		return false
	}
	s.deliver(ctx, t, &transferactor.PermitRevoked{}, nil)
	return true
}

// onPermitWanted handles a transfer that needs a group permit before it can request a slot.
func (s *shard) onPermitWanted(ctx actor.Context, msg *transferactor.PermitWanted) {
	t, ok := s.transfers[msg.ID]
	if !ok {
		return
	}
	e := t.edit()
	e.SetNotBefore(msg.NotBefore)
	e.Started = msg.Started
	if t.entry.Runs() && !t.entry.HasPermit {
		// The transfer was already publishing its result by the time it needed a permit. Let it finish, and have the
		// group count it as a running member.
		s.setPermit(t, true)
	}
	if t.entry.HasPermit && !msg.NotBefore.After(time.Now()) {
		s.proceed(ctx, t)
		return
	}
	s.reportToGroup(ctx, t)
}

// reportToGroup reports a member's current state to its transfer group. A member that is not ready to run gives up its
// permit.
func (s *shard) reportToGroup(ctx actor.Context, t *transferRow) {
	e := t.entry
	if e.Group() == "" || t.otherOwner != nil || s.leaving {
		return
	}
	waitsForSlot := e.WantsSlot && !e.NotBefore().After(time.Now())
	if e.HasPermit && !waitsForSlot {
		s.setPermit(t, false)
		ctx.Send(s.cfg.Admission, &admission.Release{ID: e.ID})
	}
	t.report = s.reportMember(ctx, t, t.entry)
}

// leaveGroup tells a transfer's previous group that the transfer has left. Unlike other reports, this one is not
// canceled by the transfer's next report, which goes to its new group.
func (s *shard) leaveGroup(ctx actor.Context, t *transferRow, before index.Entry) {
	before.SetPhase(transfer.PhaseCanceled)
	before.HasPermit = false
	s.reportMember(ctx, t, &before)
	t.report = nil
}

// groupReport is a report that was sent to a transfer group.
type groupReport struct {
	cancel context.CancelFunc
	done   <-chan struct{} // closed when the report succeeds, fails or is canceled
}

// reportMember reports a transfer's state to a group. It cancels the previous report, which could otherwise arrive out
// of order.
func (s *shard) reportMember(ctx actor.Context, t *transferRow, e *index.Entry) *groupReport {
	if t.report != nil {
		t.report.cancel()
	}
	s.reports++
	member := e.Member()
	call := message.EncodeMember(&member)
	call.Source = s.cfg.Self.Incarnation + " " + ctx.Self().Id
	call.Sequence = s.reports
	to := record.Address{Kind: record.KindGroup, ID: e.Group()}
	c, cancel := context.WithTimeout(s.scope, entity.AskTimeout)
	panics.Go(s.scope, func() {
		defer cancel()
		_ = entity.Ask(c, s.cfg.Groups.Cluster, to, message.OpMember, call, nil) // the group also polls its members
	})
	return &groupReport{cancel: cancel, done: c.Done()}
}
