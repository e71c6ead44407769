package completion

import (
	"slices"
	"testing"

	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

func TestAttention(t *testing.T) {
	missed := &errcode.Error{Code: errcode.Unsatisfied}
	for name, tc := range map[string]struct {
		state        State
		total, ended int
		want         bool
	}{
		"policy missed": {State{Phase: PhaseFailed, Err: missed}, 2, 2, true},
		"never enabled": {State{Phase: PhaseOpen}, 2, 2, true},

		"retried":            {State{Phase: PhaseFailed, Err: missed, HasRetry: true}, 2, 2, false},
		"its task has ended": {State{Phase: PhaseFailed, Err: missed, TaskID: "task_g"}, 2, 2, false},
		"empty":              {State{Phase: PhaseOpen}, 0, 0, false},
		"being filled":       {State{Phase: PhaseOpen}, 2, 1, false},
		"enables itself":     {State{Phase: PhaseOpen, AutoEnable: now}, 2, 2, false},
		"adopting":           {State{Phase: PhaseOpen, Adopting: []string{"a", "b"}}, 1, 1, false},
		"done":               {State{Phase: PhaseDone, Failed: 1}, 2, 2, false},
	} {
		if got := tc.state.Attention(tc.total, tc.ended); (got != nil) != tc.want {
			t.Errorf("%s: Attention() = %v, want one: %t", name, got, tc.want)
		}
	}
}

func TestPassesOn(t *testing.T) {
	missed := State{Spec: Spec{ID: "g"}, Phase: PhaseFailed, Unsuccessful: []string{"a", "b"}, Failed: 1, Canceled: 1}
	early := State{Spec: Spec{ID: "g", Policy: Quorum}, Phase: PhaseDone, Unsuccessful: []string{"a", "b"}, Failed: 1}
	for name, tc := range map[string]struct {
		parent State
		phase  transfer.Phase
		group  string
		want   bool
	}{
		"still failed":             {missed, transfer.PhaseFailed, "g", true},
		"being retried":            {missed, transfer.PhaseQueued, "g", true},
		"completed since":          {missed, transfer.PhaseCompleted, "g", true},
		"repeated without a group": {missed, transfer.PhaseCompleted, "", true},
		"failed after a quorum":    {early, transfer.PhaseFailed, "g", true},
		"canceled":                 {missed, transfer.PhaseCanceled, "g", false},
		"completed in a retry":     {missed, transfer.PhaseCompleted, "g-r1", false},
		"completed after a quorum": {early, transfer.PhaseCompleted, "g", false},
	} {
		member := &transfer.State{Phase: tc.phase}
		member.Spec.CompletionGroup = tc.group
		if got := tc.parent.PassesOn(member); got != tc.want {
			t.Errorf("%s: PassesOn() = %t, want %t", name, got, tc.want)
		}
	}
}

// A task must see the members that have completed before the retry, unless it has seen them.
func TestRetryBeforeTheTaskTakesAllMembers(t *testing.T) {
	parent := State{
		Spec:  Spec{ID: "g", Policy: Quorum, Quorum: 2, Task: &task.Spec{Kind: task.Exec}},
		Phase: PhaseFailed, Members: map[string]transfer.Phase{"a": "", "b": ""}, Unsuccessful: []string{"b"}, Completed: 1, Failed: 1,
	}
	all := parent.RetryCandidates()
	if spec, err := RetrySpec(parent, all, now); !slices.Equal(all, []string{"a", "b"}) || err != nil || spec.Quorum != 2 {
		t.Errorf("the retry has the members %v and the quorum %d, %v; want both members and 2", all, spec.Quorum, err)
	}
	if _, err := RetrySpec(parent, []string{"a"}, now); err == nil {
		t.Error("the retry is accepted although its failed member is gone")
	}
	parent.TaskID = "task_g"
	if got := parent.RetryCandidates(); !slices.Equal(got, []string{"b"}) {
		t.Errorf("after the task, the retry has the members %v, want only the failed one", got)
	}
}
