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
		if got := (Verdict{Result: othersTakeOver(newView(history.New(tc.events)))}); got.State() != tc.want {
			t.Errorf("%s is %s: %v", tc.name, got.State(), got.Violations)
		}
	}
}
