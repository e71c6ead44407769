package transferactor

import (
	"testing"

	"godwit/actors/internal/copying/fetch"
	"godwit/transfer"
	"godwit/transfer/request"
)

func TestProgressFallsOnlyForAReason(t *testing.T) {
	for name, tc := range map[string]struct {
		direction request.Direction
		then      func(*transferActor)
		want      int64
	}{
		"download is being stored":    {request.Download, func(*transferActor) {}, 100},
		"download is being published": {request.Download, func(a *transferActor) { a.state.Phase = transfer.PhaseCompleting }, 100},
		"upload has been sent":        {request.Upload, func(*transferActor) {}, 100},
		"upload is sent again":        {request.Upload, func(a *transferActor) { _ = a.run.Sent(7) }, 7},
		"pause":                       {request.Download, func(a *transferActor) { a.state.Phase = transfer.PhasePaused }, 0},
		"next attempt":                {request.Download, func(a *transferActor) { a.state.Attempts++ }, 0},
		"restart":                     {request.Download, func(a *transferActor) { a.state.Restarts++ }, 0},
	} {
		a := &transferActor{run: fetch.NewRun(t.Context())}
		a.state.Spec.Direction = tc.direction
		a.state.Phase = transfer.PhaseRunning
		_ = a.run.Sent(100)
		a.shownInFlight(&a.state)
		a.run.RemoveInFlight(100)
		tc.then(a)
		if got := a.shownInFlight(&a.state); got != tc.want {
			t.Errorf("%s: %d bytes are shown, want %d", name, got, tc.want)
		}
	}
}
