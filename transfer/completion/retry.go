package completion

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// NoRetry says why a group that has missed its policy cannot be retried, and what to do.
func NoRetry(id string) string {
	return fmt.Sprintf("none of its members can be retried; to start over, use 'godwit completion create %s --again' with its other flags", namespace.Plain(id))
}

// IsRetryOf reports whether the group retries parent, and not an earlier group with the same id.
func (s *State) IsRetryOf(parent *State) bool {
	return s.Spec.Parent == parent.Spec.ID && !s.Created.Before(parent.Created)
}

// RetryCandidates returns the members that a retry of the group may adopt, in order.
func (s *State) RetryCandidates() []string {
	if s.passesOnAll() {
		return slices.Sorted(maps.Keys(s.Members))
	}
	return s.Unsuccessful
}

// passesOnAll reports whether a retry also adopts the members that have completed. A task knows only the members
// of its own group, so one that has not run yet would never hear of them.
func (s *State) passesOnAll() bool { return s.missedPolicy() && s.Failed > 0 && s.Spec.Task != nil }

// PassesOn reports whether a retry of the group adopts a candidate, given the present state of that transfer.
//
// A member that has been retried by itself is adopted too, or else nothing would lead to the task any more. It has
// no group if its command was repeated without one. After an early quorum, a member may just have been running.
func (s *State) PassesOn(member *transfer.State) bool {
	if member.Phase == transfer.PhaseFailed {
		return true
	}
	allHadEnded := len(s.Unsuccessful) == s.Failed+s.Canceled
	inOtherGroup := member.Spec.CompletionGroup != "" && member.Spec.CompletionGroup != s.Spec.ID
	return !inOtherGroup && member.Phase != transfer.PhaseCanceled && s.Failed > 0 && allHadEnded
}

// RetrySpec returns the spec of a group that retries the group parent. Pass the spec to New, with the members
// to adopt; see [State.PassesOn]. The new group's id is derived from the parent's, so that a repeated retry
// finds the same group.
//
// A deadline that has passed is removed. A quorum is reduced by the number of completed members that stay
// behind, but stays between one and the number of members. The retry is refused with state.conflict if the
// parent still waits for its members, or there is no member to adopt.
func RetrySpec(parent State, adopt []string, now time.Time) (Spec, *errcode.Error) {
	m := &machine{State: parent}
	if parent.passesOnAll() && !slices.ContainsFunc(parent.Unsuccessful, func(id string) bool { return slices.Contains(adopt, id) }) {
		adopt = nil // the completed members alone would run the task although nothing has been made up for
	}
	switch {
	case !parent.Phase.Ended() && parent.Phase != PhaseTriggered: // a task may retry its own group
		return Spec{}, m.refuse(errcode.State, "retry", "it has not ended yet")
	case len(adopt) == 0 && parent.TaskID == "":
		return Spec{}, m.refuse(errcode.State, "retry", NoRetry(parent.Spec.ID))
	case len(adopt) == 0:
		return Spec{}, m.refuse(errcode.State, "retry", "none of its members has failed; to repeat its task, use 'godwit task redeliver'")
	}
	for _, id := range adopt {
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
		if !parent.passesOnAll() {
			spec.Quorum -= parent.Completed
		}
		spec.Quorum = max(1, min(spec.Quorum, len(adopt)))
	}
	return spec, nil
}
