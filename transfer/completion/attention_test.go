package completion

import (
	"testing"

	"godwit/transfer/errcode"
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

func TestHoldsMember(t *testing.T) {
	for phase, want := range map[Phase][2]bool{
		PhaseOpen:      {true, false},
		PhaseEnabled:   {true, true},
		PhaseTriggered: {true, true},
		PhaseFailed:    {true, true},
		PhaseDone:      {false, false},
	} {
		s := State{Phase: phase, Created: now.AddDate(-1, 0, 0)}
		if got := [2]bool{s.HoldsMember(now, now.AddDate(0, 0, 29)), s.HoldsMember(now, now.AddDate(0, 0, 31))}; got != want {
			t.Errorf("%s after 29 and 31 days: got %v, want %v", phase, got, want)
		}
	}
}
