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

// A member of a transfer group requests a slot only while the group has given it a turn. The shard
// reports each change of a member to the group, which also checks its members regularly. After a
// takeover, a member that is recorded as running keeps its turn for a limited time; see permitGrace.

// onPermit applies a decision of the group. A running transfer that loses its turn stops immediately
// and waits again; its bytes are kept.
func (s *shard) onPermit(ctx actor.Context, msg *message.PermitRequest) {
	t, ok := s.known(msg.ID)
	if !ok {
		s.lookUp(ctx, msg.ID, msg, ctx.Sender())
		return
	}
	s.handlePermitRequest(ctx, t, msg, ctx.Sender())
}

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

// applyPermit records that t's group has granted or revoked its turn to run, and confirms the change
// to the group.
func (s *shard) applyPermit(ctx actor.Context, t *transferRow, granted bool) {
	changed := t.entry.HasPermit != granted
	if changed {
		s.setPermit(t, granted)
	}
	switch {
	case changed && granted:
		s.proceed(ctx, t)
	case changed && s.revokePermit(ctx, t):
		return // it says so itself when it has stopped
	case !changed && !granted && t.entry.Runs():
		return // it does so too if it was told before: the group would only ask again
	}
	s.reportToGroup(ctx, t)
}

func (s *shard) setPermit(t *transferRow, has bool) {
	t.edit().HasPermit = has
	s.cfg.Index.Put(t.entry)
}

// revokePermit withdraws the request for a slot, or stops the transfer. It reports whether it stopped
// the transfer.
func (s *shard) revokePermit(ctx actor.Context, t *transferRow) bool {
	if !t.isActive() || !t.entry.WantsSlot {
		ctx.Send(s.cfg.Admission, &admission.Release{ID: t.entry.ID})
		return false
	}
	s.deliver(ctx, t, &transferactor.PermitRevoked{}, nil)
	return true
}

// onPermitWanted handles a transfer that needs a turn before a slot.
func (s *shard) onPermitWanted(ctx actor.Context, msg *transferactor.PermitWanted) {
	t, ok := s.transfers[msg.ID]
	if !ok {
		return
	}
	e := t.edit()
	e.SetNotBefore(msg.NotBefore)
	e.Started = msg.Started
	if t.entry.Runs() && !t.entry.HasPermit {
		// The transfer began publishing its result before it needed a turn. Publishing continues,
		// and the group counts the transfer as a running member.
		s.setPermit(t, true)
	}
	if t.entry.HasPermit && !msg.NotBefore.After(time.Now()) {
		s.proceed(ctx, t)
		return
	}
	s.reportToGroup(ctx, t)
}

// reportToGroup reports the current state of a member. A member that does not want to run now has
// given up its turn.
func (s *shard) reportToGroup(ctx actor.Context, t *transferRow) {
	e := t.entry
	if e.Group() == "" || t.otherOwner != nil || s.leaving {
		return
	}
	if e.HasPermit && (!e.WantsSlot || e.NotBefore().After(time.Now())) {
		s.setPermit(t, false)
		ctx.Send(s.cfg.Admission, &admission.Release{ID: e.ID})
	}
	t.report = s.reportMember(ctx, t, t.entry)
}

// leaveGroup reports to the previous group that a transfer has left. Reports to the next group do
// not cancel this report.
func (s *shard) leaveGroup(ctx actor.Context, t *transferRow, before index.Entry) {
	before.SetPhase(transfer.PhaseCanceled)
	before.HasPermit = false
	s.reportMember(ctx, t, &before)
	t.report = nil
}

// groupReport is a report that was sent to a transfer group.
type groupReport struct {
	cancel context.CancelFunc
	done   <-chan struct{} // closed when the group has responded, or the report has failed or been canceled
}

// reportMember reports the state of a transfer to a group, and cancels the previous report, which
// could arrive later.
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
		_ = entity.Ask(c, s.cfg.Groups.Cluster, to, message.OpMember, call, nil) // the group also counts its members regularly
	})
	return &groupReport{cancel: cancel, done: c.Done()}
}
