package submit

import (
	"slices"
	"testing"

	"godwit/internal/costtest"
)

func TestPendingEntriesShareInitialState(t *testing.T) {
	const lines = 10_000
	all := slices.Repeat([]*Request{{Source: "http://h/a"}}, lines)
	before := costtest.Allocated()
	r := newResults(all)
	costtest.Allocated().Since(before).Check(t, lines, costtest.Allocations{Count: 1, Bytes: 40})
	r.outcomes[0].activate()
	r.outcomes[0].id = "t1"
	if waiting := len(r.unsubmitted()); waiting != lines-1 {
		t.Errorf("%d lines wait after one has begun, want %d", waiting, lines-1)
	}
}
