package completion

import (
	"time"

	"godwit/transfer/errcode"
)

// RetrySpec returns the spec of a group that retries the failed members of the group parent.
// Pass the spec to New, with failed as the members to adopt. The new group's id is derived from the
// parent's, so that a repeated retry finds the same group.
//
// A deadline that has passed is removed. A quorum is reduced by the number of completed members,
// but stays between one and the number of members. The retry is refused with state.conflict if the
// parent still waits for its members, or no member has failed.
func RetrySpec(parent State, failed []string, now time.Time) (Spec, *errcode.Error) {
	m := &machine{State: parent}
	if !parent.Phase.Ended() && parent.Phase != PhaseTriggered { // a task may retry its own group
		return Spec{}, m.refuse(errcode.State, "retry", "it has not ended yet")
	}
	if len(failed) == 0 {
		return Spec{}, m.refuse(errcode.State, "retry", "none of its members has failed; to repeat its task, use 'godwit task redeliver'")
	}
	for _, id := range failed {
		if _, member := parent.Members[id]; !member {
			return Spec{}, m.refuse(errcode.Members, "retry", "it has no member "+id)
		}
	}
	spec := parent.Spec
	spec.ID = RetryID(parent.Spec)
	spec.Parent = parent.Spec.ID
	spec.AutoEnableAfter = 0
	if !spec.Deadline.After(now) {
		spec.Deadline = time.Time{}
	}
	if spec.Policy == Quorum {
		spec.Quorum = max(1, min(spec.Quorum-parent.Completed, len(failed)))
	}
	return spec, nil
}
