package task

import (
	"testing"

	"godwit/transfer/errcode"
)

func TestAttention(t *testing.T) {
	refused := &errcode.Error{Code: errcode.WebhookStatus}
	for name, tc := range map[string]struct {
		state State
		want  bool
	}{
		"given up at once":  {State{Phase: PhaseDeadLetter, Planned: 1, Err: refused}, true},
		"failed twice":      {State{Phase: PhasePending, Planned: 2, Err: refused}, true},
		"the third attempt": {State{Phase: PhaseRunning, Planned: 3, Err: refused}, true},

		"new":                {State{Phase: PhasePending}, false},
		"failed once":        {State{Phase: PhasePending, Planned: 1, Err: refused}, false},
		"the second attempt": {State{Phase: PhaseRunning, Planned: 2, Err: refused}, false},
		"redelivered":        {State{Phase: PhaseRunning, Attempts: 11, Planned: 1}, false},
		"succeeded late":     {State{Phase: PhaseSucceeded, Planned: 5}, false},
		"canceled":           {State{Phase: PhaseDeadLetter, Planned: 3, Err: &errcode.Error{Code: errcode.TaskCanceled}}, false},
	} {
		if got := tc.state.Attention(); (got != nil) != tc.want {
			t.Errorf("%s: Attention() = %v, want one: %t", name, got, tc.want)
		}
	}
}
