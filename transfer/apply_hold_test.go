package transfer

import (
	"slices"
	"testing"
	"time"

	"godwit/transfer/request"
)

// With Hold, a recovered transfer is paused until it is resumed.
func TestRecoveredAndHeld(t *testing.T) {
	c := Context{Now: time.Unix(1e9, 0)}
	for _, phase := range []Phase{PhaseQueued, PhaseRunning, PhaseVerifying} {
		s, effects, _ := Apply(State{Phase: phase, NotBefore: c.Now}, Recovered{Hold: true}, c)
		if s.Phase != PhasePaused || !slices.Equal(s.Pauses, []PauseReason{PauseSystemPolicy}) || !s.WakeAt().IsZero() {
			t.Fatalf("%s becomes %s %v", phase, s.Phase, s.Pauses)
		}
		if slices.ContainsFunc(effects, func(e Effect) bool { _, ok := e.(Queue); return ok }) {
			t.Fatalf("%s: a slot is asked for", phase)
		}
		if s, _, err := Apply(s, Resume{}, c); err != nil || s.Phase != PhaseQueued {
			t.Fatalf("resumed: %s, %v", s.Phase, err)
		}
	}
	for _, phase := range []Phase{PhaseIdle, PhaseCompleting, PhaseFailed} {
		if s, _, _ := Apply(State{Phase: phase}, Recovered{Hold: true}, c); s.Phase != phase {
			t.Fatalf("%s becomes %s", phase, s.Phase)
		}
	}
}

// An exiting command pauses its transfer; another command that still works on the transfer may
// resume it.
func TestPauseUnattended(t *testing.T) {
	now := time.Unix(1e9, 0)
	tomorrow := now.Add(24 * time.Hour)
	resolver := request.Spec{Resolver: request.Webhook{URL: "http://h/"}}
	for name, tt := range map[string]struct {
		state State
		want  []PauseReason
	}{
		"running":           {State{Phase: PhaseRunning}, []PauseReason{PauseSystemPolicy}},
		"paused by a user":  {State{Phase: PhasePaused, Pauses: []PauseReason{PauseApplication}}, []PauseReason{PauseApplication}},
		"without a network": {State{Phase: PhasePaused, Pauses: []PauseReason{PauseNoNetwork}, NotBefore: now}, []PauseReason{PauseNoNetwork, PauseSystemPolicy}},
		"to be resolved": {
			State{Phase: PhasePaused, Pauses: []PauseReason{PauseRecoverableError}, Spec: resolver, NotBefore: now, AttentionDeadline: tomorrow},
			[]PauseReason{PauseRecoverableError, PauseSystemPolicy},
		},
		"to start tomorrow": {
			State{Phase: PhasePaused, Pauses: []PauseReason{PauseSystemPolicy}, Spec: request.Spec{Start: tomorrow}, WaitUntil: tomorrow, WaitReason: "it is to start later"},
			[]PauseReason{PauseSystemPolicy},
		},
	} {
		s, _, err := Apply(tt.state, Pause{Unattended: true}, Context{Now: now})
		if err != nil || s.Phase != PhasePaused || !slices.Equal(s.Pauses, tt.want) || s.Waits() {
			t.Errorf("%s: %s for %v, %v", name, s.Phase, s.Pauses, err)
		}
		if wake := s.WakeAt(); !wake.IsZero() && wake != s.AttentionDeadline {
			t.Errorf("%s: wakes at %v", name, wake)
		}
		if s, _, _ = Apply(s, Resume{}, Context{Now: now}); s.Phase != PhaseQueued || !s.Spec.Start.Equal(tt.state.Spec.Start) {
			t.Errorf("%s: resumed, it is %s, to start at %v", name, s.Phase, s.Spec.Start)
		}
	}
}

// TestHoldEndsAWait: a transfer that waited when its command was killed waits for a command again, and keeps
// its start time.
func TestHoldEndsAWait(t *testing.T) {
	c := Context{Now: time.Unix(1e9, 0)}
	s := State{Phase: PhaseQueued}
	s.Spec.Start = c.Now.Add(time.Hour)
	for _, ev := range []Event{MustWait{Pause: PauseCostedNetwork, Reason: "the link is metered"}, Recovered{Hold: true}, MayRun{}} {
		s, _, _ = Apply(s, ev, c)
	}
	if s.Phase != PhasePaused || !s.held() {
		t.Errorf("the transfer is %s for %v after its link has changed, want it to stay interrupted", s.Phase, s.Pauses)
	}
	if s, _, _ = Apply(s, Resume{}, c); s.Phase != PhaseQueued || s.Spec.Start.IsZero() {
		t.Errorf("the resumed transfer is %s with the start time %v, want it queued with its start time", s.Phase, s.Spec.Start)
	}
}
