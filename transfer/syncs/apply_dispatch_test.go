package syncs

import "testing"

func TestNodeWithTheLastLongBatchGetsNoOther(t *testing.T) {
	pending := func(bytes int64) PageRef { return PageRef{Counts: Counts{Pending: Amount{Bytes: bytes}}} }
	for undispatched, want := range map[int64]string{1000: "even", 10: "odd"} {
		var m machine
		m.Place = func(id string) (string, int) {
			if id != "" && id[len(id)-1]%2 == 1 {
				return "odd", 2
			}
			return "even", 2
		}
		m.Runs = []Run{{Status: StatusRunning, Planned: true, Table: Table{pending(undispatched)}}}
		m.activity = &activity{dispatcher: &dispatcher{window: []*dispatchedPage{
			{batch: "0", ref: pending(100)},
			{batch: "1", ref: pending(10)},
			{batch: "3", ref: pending(10)},
		}}}
		m.activity.dispatcher.batches = m.activity.dispatcher.window
		if got, _ := m.Place(m.newBatchID(0)); got != want {
			t.Errorf("with %d more bytes the next batch goes to %q, want %q", undispatched, got, want)
		}
	}
}
