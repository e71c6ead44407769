package syncs_test

import (
	"testing"

	"godwit/syncs"
)

// A command must never mistake the result of an earlier run for the result of the run that it
// requested.
func TestNumbered(t *testing.T) {
	ended := syncs.Run{Number: 1, Status: syncs.StatusSucceeded}
	active := syncs.Run{Number: 2, Status: syncs.StatusRunning}
	for name, tc := range map[string]struct {
		state        syncs.State
		queued       bool
		number, want int64
		status       syncs.Status
	}{
		"last":                 {syncs.State{Runs: []syncs.Run{ended}}, false, 0, 1, syncs.StatusSucceeded},
		"earlier":              {syncs.State{Runs: []syncs.Run{active, ended}}, false, 1, 1, syncs.StatusSucceeded},
		"queued":               {syncs.State{Runs: []syncs.Run{ended}}, true, 0, 2, syncs.StatusRunning},
		"queued and paused":    {syncs.State{Paused: true}, true, 0, 1, syncs.StatusPaused},
		"active before queued": {syncs.State{Runs: []syncs.Run{active, ended}}, true, 2, 2, syncs.StatusRunning},
		"queued after active":  {syncs.State{Runs: []syncs.Run{active, ended}}, true, 0, 3, syncs.StatusRunning},
		"no longer queued":     {syncs.State{Runs: []syncs.Run{ended}}, false, 2, 2, syncs.StatusCanceled},
	} {
		if tc.queued {
			tc.state.Queue()
		}
		if got := tc.state.Numbered(tc.number); got.Number != tc.want || got.Status != tc.status {
			t.Errorf("%s: run %d, %s; want run %d, %s", name, got.Number, got.Status, tc.want, tc.status)
		}
	}
}
