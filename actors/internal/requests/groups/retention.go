package groups

import (
	"context"
	"time"

	"godwit/actors/internal/base/entity"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// IsHeld reports whether an expired transfer must be kept for its completion group. It also returns true
// if the group does not respond.
func IsHeld(ctx context.Context, through entity.Requester, group, id string, finished time.Time) bool {
	g, err := lookUp(ctx, through, group, id)
	return err != nil || (g.HasMember(id) && g.HoldsMember(finished, time.Now()))
}

// PreparePurge rejects deleting a transfer that its completion group still needs. Once the group has recorded its
// members' outcomes, users may delete them, unless the task submits transfers for them. If the group's event is not
// delivered yet, PreparePurge saves the transfer details that the event needs.
func PreparePurge(ctx context.Context, s *Requests, records *record.Store, id string) error {
	view, err := s.cluster.Get(ctx, id)
	if err != nil {
		return err
	}
	t := &view.State
	g, err := lookUp(ctx, s.cluster, t.Spec.CompletionGroup, id)
	switch {
	case !g.HasMember(id):
		return err
	case g.Phase.Undecided():
		return undecidedError("delete", t)
	case g.Spec.Task == nil, !t.Phase.Terminal(), !g.HoldsMember(t.Finished, time.Now()):
		return nil
	case g.Spec.Task.Kind != task.Submit:
		return records.SaveRemovedMember(ctx, g.Spec.ID, view)
	case t.Phase == transfer.PhaseCompleted:
		e := errcode.Errorf(errcode.State, "the --submit task of completion group %s still needs this transfer; "+
			"wait for the group, or remove it with 'godwit completion rm'", g.Spec.ID)
		e.Reason = errcode.HeldByGroup
		return e
	}
	return nil
}
