package transfer

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"godwit/transfer/outgoing"
	"godwit/transfer/request"
)

// MustWait pauses only requests that can be repeated.
func TestMustWait(t *testing.T) {
	now := time.Unix(1e9, 0)
	ev := MustWait{Pause: PauseCostedNetwork, Until: now.Add(time.Hour), Reason: "the link is closed"}
	maybeExecuted := State{Phase: PhaseRunning, Spec: request.Spec{Direction: request.Upload, Method: http.MethodPost}, Session: outgoing.Session{Protocol: outgoing.ProtocolPost, Sent: true}}
	for name, tt := range map[string]struct {
		state State
		want  Phase
	}{
		"queued":     {State{Phase: PhaseQueued}, PhasePaused},
		"running":    {State{Phase: PhaseRunning}, PhasePaused},
		"POST":       {State{Phase: PhaseRunning, Spec: request.Spec{Method: http.MethodPost}}, PhaseRunning},
		"in doubt":   {maybeExecuted, PhaseRunning},
		"verifying":  {State{Phase: PhaseVerifying}, PhaseVerifying},
		"completing": {State{Phase: PhaseCompleting}, PhaseCompleting},
		"idle":       {State{Phase: PhaseIdle}, PhaseIdle},
		"failed":     {State{Phase: PhaseFailed}, PhaseFailed},
		"paused":     {State{Phase: PhasePaused, Pauses: []PauseReason{PauseApplication}}, PhasePaused},
	} {
		s, effects, _ := Apply(tt.state, ev, Context{Now: now})
		waits := tt.state.Phase != PhasePaused && tt.want == PhasePaused
		if s.Phase != tt.want || s.Waits() != waits || waits != slices.Contains(effects, Effect(Release{})) {
			t.Errorf("%s: %s, waits: %v, %v", name, s.Phase, s.Waits(), effects)
		}
	}
}

func TestMustWaitOn(t *testing.T) {
	now := time.Unix(1e9, 0)
	s := State{Phase: PhaseQueued}
	apply := func(ev Event, wake time.Time, pauses ...PauseReason) []Effect {
		t.Helper()
		var effects []Effect
		s, effects, _ = Apply(s, ev, Context{Now: now})
		if !slices.Equal(s.Pauses, pauses) || !s.WakeAt().Equal(wake) {
			t.Fatalf("%T: paused for %v, wakes at %v", ev, s.Pauses, s.WakeAt())
		}
		return effects
	}
	soon := now.Add(time.Hour)
	later := now.Add(2 * time.Hour)
	apply(MustWait{PauseCostedNetwork, soon, "a"}, soon, PauseCostedNetwork)
	if effects := apply(MustWait{PauseCostedNetwork, soon, "a"}, soon, PauseCostedNetwork); len(effects) > 0 {
		t.Errorf("nothing has changed: %v", effects)
	}
	apply(MustWait{PauseSystemPolicy, later, "b"}, later, PauseSystemPolicy)
	apply(Pause{}, time.Time{}, PauseApplication, PauseSystemPolicy)
	apply(MayRun{}, time.Time{}, PauseApplication)
	apply(Resume{}, time.Time{})
	apply(MustWait{PauseSystemPolicy, later, "b"}, later, PauseSystemPolicy)
	apply(Cancel{}, time.Time{})
	if s.WaitReason != "" {
		t.Errorf("canceled, and waits: %s", s.WaitReason)
	}
}
