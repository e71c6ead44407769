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

// IsHeld reports whether a transfer must be kept past its retention period because its completion group may still need
// the record. To be safe, it also returns true if the group does not respond.
func IsHeld(ctx context.Context, through entity.Requester, group, id string, finished time.Time) bool {
	g, err := lookUp(ctx, through, group, id)
	if err != nil {
		return true
	}
	return g.HasMember(id) && g.HoldsMember(finished, time.Now())
}

// PreparePurge returns an error if a transfer cannot be deleted because its completion group still needs it. Members
// may be deleted once the group has recorded their outcomes, unless the group's task submits new transfers based on
// them. If the group's event has not been delivered yet, PreparePurge saves the transfer details that the event needs.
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
