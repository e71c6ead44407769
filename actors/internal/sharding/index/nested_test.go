package index

import (
	"fmt"
	"testing"

	"godwit/transfer"
	"godwit/transfer/request"
	"godwit/transfer/syncid"
)

// countingMeter has the last number of transfers that was reported for a namespace.
type countingMeter struct{ inNamespace int }

func (*countingMeter) Transfers(string, string, int)              {}
func (m *countingMeter) NamespaceTransfers(_, _, _ string, n int) { m.inNamespace = n }

func TestTopLevelListsSkipNestedTransfers(t *testing.T) {
	const many = 1000
	meter := &countingMeter{}
	x := NewIndex(meter)
	put := func(id, completionGroup string, history ...transfer.Attempt) {
		spec := request.Spec{ID: id, Direction: request.Download, CompletionGroup: completionGroup}
		x.Put(new(EntryOf(&transfer.State{Spec: spec, Phase: transfer.PhaseIdle, History: history})))
	}
	put("single", "")
	put("moved", "group", transfer.Attempt{Node: "n1", EndReason: transfer.NodeDied}, transfer.Attempt{Node: "n2"})
	for i := range many {
		put(fmt.Sprint("member-", i), "group")
		put(syncid.Of("sync", fmt.Sprint(i)), "")
	}
	var visited []string
	x.Each(&Query{TopLevel: true}, func(e *Entry) bool {
		visited = append(visited, e.ID)
		return true
	})
	if len(visited) != 1 || visited[0] != "single" {
		t.Errorf("a list of top-level transfers visits %d entries, want only the transfer single", len(visited))
	}
	if want := 2*many + 2; meter.inNamespace != want {
		t.Errorf("the meter counts %d transfers, want %d", meter.inNamespace, want)
	}
	moved := new(*x.Entry("moved"))
	moved.SetPhase(transfer.PhaseCompleted)
	if stored := decompressSummaries(compressed(t, maxOwnBytes, summaryOf(moved, "1")))[0].Entry; !stored.Matches(&Query{TakenFrom: "n1"}) || stored.Matches(&Query{TopLevel: true}) {
		t.Error("the summary of a member that was taken from n1 does not say both")
	}
}
