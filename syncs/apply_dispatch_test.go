package syncs

import (
	"testing"

	"godwit/syncs/plan"
)

func TestNodeWithTheLastLongBatchGetsNoOther(t *testing.T) {
	pending := func(bytes int64) plan.PageRef {
		return plan.PageRef{Counts: plan.Counts{Pending: plan.Amount{Bytes: bytes}}}
	}
	for undispatched, want := range map[int64]string{1000: "even", 10: "odd"} {
		var m machine
		m.Nodes = 2
		m.OwnerOf = func(id string) string {
			if id[len(id)-1]%2 == 1 {
				return "odd"
			}
			return "even"
		}
		m.Runs = []Run{{Status: StatusRunning, Planned: true, Table: plan.Table{pending(undispatched)}}}
		m.activity = &activity{dispatcher: &dispatcher{window: []*dispatchedPage{
			{batch: "0", ref: pending(100)},
			{batch: "1", ref: pending(10)},
			{batch: "3", ref: pending(10)},
		}}}
		m.activity.dispatcher.batches = m.activity.dispatcher.window
		if got := m.OwnerOf(m.newBatchID(0)); got != want {
			t.Errorf("with %d more bytes the next batch goes to %q, want %q", undispatched, got, want)
		}
	}
}
