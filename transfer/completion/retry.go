package completion

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// maxLostShown is the maximum number of canceled or removed members listed in a message.
const maxLostShown = 5

// Current maps the ids in [State.Unsuccessful] to the current states of those transfers, or to nil if
// they were removed.
type Current map[string]*transfer.State

// IsRetryOf reports whether the group retries parent, and not an earlier group with the same id.
func (s *State) IsRetryOf(parent *State) bool {
	return s.Spec.Parent == parent.Spec.ID && !s.Created.Before(parent.Created)
}

// RetrySpec returns the spec and members of a group that retries parent; pass both to New. The new ID is derived from
// the parent's, so that a repeated retry finds the same group. An expired deadline is removed.
//
// If the parent did not meet its policy, the retry has the same members and policy. Otherwise it has only the failed
// members. Either leaves out superseded members. RetrySpec fails with state.conflict if a retry is not possible.
func RetrySpec(parent State, current Current, now time.Time) (spec Spec, members []string, _ *errcode.Error) {
	if why := parent.whyNoRetry(current, parent.lostMembers(current)); why != "" {
		return Spec{}, nil, (&machine{State: parent}).refuse(errcode.State, "retry", why)
	}
	spec = parent.Spec
	spec.ID = RetryID(parent.Spec)
	spec.Parent = parent.Spec.ID
	spec.AutoEnableAfter = 0
	if !spec.Deadline.After(now) {
		spec.Deadline = time.Time{}
	}
	if parent.missedPolicy() {
		return spec, parent.remainingMembers(current), nil
	}
	spec.Quorum = min(spec.Quorum, 1) // the parent already reached it
	return spec, parent.failedMembers(current), nil
}

// WhyNoRetry returns a message that explains why a retry of the group is impossible or would fail again, and what to do
// instead. Otherwise it returns "". [RetrySpec] still allows a retry that would fail, because a source may be restored.
func (s *State) WhyNoRetry(current Current) string {
	return s.whyNoRetry(current, append(s.lostMembers(current), s.outdatedMembers(current)...))
}

func (s *State) whyNoRetry(current Current, lost []string) string {
	startOver := fmt.Sprintf("; to start over, use 'godwit completion create %s --again' with its other flags", namespace.Plain(s.Spec.ID))
	members := len(s.remainingMembers(current))
	required := members
	if s.Spec.Policy == Quorum {
		required = s.Spec.Quorum
	}
	switch {
	case s.Phase.Undecided(): // TRIGGERED is allowed, because a task may retry its own group
		return "group has not finished yet"
	case s.missedPolicy() && s.Err.HasCode(errcode.Members):
		return "a retry cannot restore lost members" + startOver
	case s.missedPolicy() && members < required:
		return "not enough members to reach the quorum" + startOver
	case s.missedPolicy() && members-len(lost) < required:
		if len(lost) > maxLostShown {
			lost = append(lost[:maxLostShown], fmt.Sprintf("and %d more cannot complete", len(lost)-maxLostShown))
		}
		return strings.Join(lost, ", ") + startOver
	case s.AwaitsRetry(), len(s.failedMembers(current)) > 0:
		return ""
	case s.TaskID != "":
		return "no members failed; to run the task again, use 'godwit task redeliver'"
	}
	return "no members can be retried" + startOver
}

// lostMembers describes the members that can never complete.
func (s *State) lostMembers(current Current) (lost []string) {
	for _, id := range s.Unsuccessful {
		switch t := current[id]; {
		case t == nil:
			lost = append(lost, fmt.Sprintf("member %s was removed", namespace.Plain(id)))
		case t.Phase == transfer.PhaseCanceled:
			lost = append(lost, fmt.Sprintf("member %s (%s) was canceled", namespace.Plain(id), t.Spec.ShortName()))
		}
	}
	return lost
}

// outdatedMembers describes the uploads that failed because the version of the file that they must send is gone.
func (s *State) outdatedMembers(current Current) (outdated []string) {
	for _, id := range s.failedMembers(current) {
		t := current[id]
		isPinned := t.Spec.Direction == request.Upload && !t.Spec.BetweenServers()
		if isPinned && t.FailedWith(errcode.SourceChanged) {
			outdated = append(outdated, fmt.Sprintf("the source of member %s (%s) has changed", namespace.Plain(id), t.Spec.ShortName()))
		}
	}
	return outdated
}

// remainingMembers returns the sorted IDs of the members that are not superseded.
func (s *State) remainingMembers(current Current) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Members)), func(id string) bool { return s.isSuperseded(id, current[id]) })
}

// isSuperseded reports whether a member failed and its command was repeated, as after an edit of the source, so that
// another member writes the same file. A POST request is never superseded, because each has its own effect. t is the
// member's current state, or nil.
func (s *State) isSuperseded(id string, t *transfer.State) bool {
	if t == nil || t.Phase != transfer.PhaseFailed || !t.Spec.HasDerivedID() {
		return false
	}
	writesFile := t.Spec.Direction != request.Upload || t.MayWriteFile()
	_, isRepeated := s.Members[namespace.Derive(id, nextInSeries)]
	return writesFile && isRepeated
}

// nextInSeries returns the derived ID that follows an unqualified one.
func nextInSeries(id string) string {
	base, _, _ := strings.Cut(id, "-")
	return request.SeriesID(base, request.NumberInSeries(id, base)+1)
}

// failedMembers returns the members that are currently failed, plus those that a user retried after the group's outcome
// was decided. The latter are included because the task would otherwise never learn that they completed. A retried
// member counts even if its command was rerun without a completion group.
func (s *State) failedMembers(current Current) (failed []string) {
	for _, id := range s.Unsuccessful {
		t := current[id]
		if t == nil || t.Phase == transfer.PhaseCanceled || s.isSuperseded(id, t) {
			continue
		}
		moved := t.Spec.CompletionGroup != "" && t.Spec.CompletionGroup != s.Spec.ID
		retried := s.HadFailed(id, t) && !moved
		if t.Phase == transfer.PhaseFailed || retried {
			failed = append(failed, id)
		}
	}
	return failed
}

// HadFailed reports whether a member counts as failed in the group's outcome, although it may have been retried since.
// t is the member's current state. A group can reach its quorum before it learns that a member has failed, in which case
// only the retry shows the failure.
func (s *State) HadFailed(id string, t *transfer.State) bool {
	recorded := s.Members[id]
	return recorded == transfer.PhaseFailed || (recorded == "" && s.Spec.Policy == Quorum && t.Retried.After(s.Enabled))
}
