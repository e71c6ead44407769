package check

import (
	"testing"

	"godwit/chaos/history"
)

func TestOthersTakeOver(t *testing.T) {
	type events = []history.Event
	broken := func(node string, permanent bool) history.Event {
		return at(10, history.Event{Fault: &history.Fault{Kind: "cut.store", Nodes: []string{node}, Permanent: permanent}})
	}
	failed := func(s float64) history.Event { return call(s, "create", "t", "", history.Unknown) }
	accepted := call(35, "create", "t", "", history.OK)
	for _, tc := range []struct {
		name   string
		want   State
		events events
	}{
		{"accepted", Held, events{broken("b", true), accepted}},
		{"failed in the first 20 s", Held, events{broken("b", true), failed(29), accepted}},
		{"accepted at the second attempt", Violated, events{broken("b", true), failed(31), accepted}},
		{"failed at the broken node", NotJudged, events{broken("a", true), failed(31)}},
		{"the fault heals", NotJudged, events{broken("b", false), failed(31)}},
	} {
		if got := (Outcome{Result: othersTakeOver(newView(history.New(tc.events)))}); got.State() != tc.want {
			t.Errorf("%s is %s: %v", tc.name, got.State(), got.Violations)
		}
	}
}

func TestQuarantineNeedsDeaths(t *testing.T) {
	for deaths, want := range map[int]State{quarantineDeaths - 1: Violated, quarantineDeaths: Held} {
		events := []history.Event{create("t", 1)}
		for life := 1; life <= deaths; life++ {
			s := float64(10 * life)
			start := process(s, history.StepStart, false)
			start.Life = life
			end := process(s+2, history.StepEnd, true)
			end.Life = life
			events = append(events, start, write(s+1, "a", uint64(life), "RUNNING"), end)
		}
		events = append(events, write(100, "b", 100, "FAILED"), shown(101, "t", "FAILED", "internal.quarantined"))
		if got := (Outcome{Result: allComplete(newView(history.New(events)))}); got.State() != want {
			t.Errorf("after %d deaths it is %s: %v", deaths, got.State(), got.Violations)
		}
	}
}
