package check

import (
	"testing"
	"time"

	"godwit/chaos/history"
)

func TestNobodyIdles(t *testing.T) {
	type events = []history.Event
	seen := func(s float64, id, owner string, final bool) history.Event {
		return at(s, history.Event{Transfer: &history.Transfer{ID: id, Owner: owner, Final: final}})
	}
	for _, tc := range []struct {
		name, fault string
		want        State
		events      events
	}{
		{"the work moves", history.FaultStraggler, Held, events{seen(25, "t", "a", false), seen(90, "t", "a", true)}},
		{"the work stays", history.FaultStraggler, Violated, events{seen(35, "t", "b", true)}},
		{"the work stays beyond the phase", history.FaultStraggler, Violated, events{seen(4000, "t", "b", true)}},
		{"the phase ends soon", history.FaultStraggler, Held, events{seen(11, "u", "a", false), seen(3590, "u", "a", true)}},
		{"the other node is busy", history.FaultStraggler, Held, events{seen(11, "u", "a", false), seen(90, "t", "b", true)}},
		{"among other faults", history.FaultSlow, NotJudged, events{seen(35, "t", "b", true)}},
	} {
		phase := history.Event{At: 5 * time.Second, End: time.Hour, Fault: &history.Fault{Kind: tc.fault, Nodes: []string{"b"}}}
		all := append(events{process(1, history.StepStart, false), phase, seen(10, "t", "b", false)}, tc.events...)
		if got := (Outcome{Result: nobodyIdles(newView(history.New(all)))}); got.State() != tc.want {
			t.Errorf("%s: got %s with %v, want %s", tc.name, got.State(), got.Violations, tc.want)
		}
	}
}
