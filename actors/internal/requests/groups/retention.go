package groups

import (
	"context"
	"time"

	"godwit/actors/internal/base/entity"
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

// CheckPurge refuses to delete a transfer that its completion group still needs. Once the group has recorded
// how its members ended, users may delete those that they name, unless the task needs their destinations.
func CheckPurge(ctx context.Context, s *Requests, id string, ev transfer.Purge) error {
	view, err := s.cluster.Get(ctx, id)
	if err != nil {
		return err
	}
	t := &view.State
	g, err := lookUp(ctx, s.cluster, t.Spec.CompletionGroup, id)
	heldErr := errcode.Errorf(errcode.State, "completion group %s still needs this transfer; wait for the group or remove it", g.Spec.ID)
	switch {
	case !g.HasMember(id):
		return err
	case g.Phase.Undecided():
		return undecidedError("delete", t)
	case !g.HoldsMember(t.Finished, time.Now()):
		return nil
	case ev.Cleanup:
		heldErr.Reason = errcode.HeldByGroup
		return heldErr
	case t.Phase == transfer.PhaseCompleted && g.Spec.Task != nil && g.Spec.Task.Kind == task.Submit:
		return heldErr
	}
	return nil
}
