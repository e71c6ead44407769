package syncs_test

import (
	"slices"
	"testing"

	"godwit/transfer/syncs"
)

func TestLargestPageOfTheTailBeginsEarly(t *testing.T) {
	const small = 20
	w := newSimulation(t, append(slices.Repeat([]page{{copies: 1}}, small), page{copies: 100})...)
	w.nodes = 2
	w.start(settings())
	w.until(func() bool {
		return slices.ContainsFunc(w.record.Work.Open, func(b syncs.OpenBatch) bool { return b.Page == small })
	})
	if begun := w.record.Work.Done.Len() + int64(len(w.record.Work.Open)); begun == small+1 {
		t.Error("the largest page is the last to get a batch")
	}
	w.crash() // while earlier pages have no batch
	if got := w.wantLast(syncs.StatusSucceeded).Counts.Done[syncs.New].Files; got != small+100 {
		t.Errorf("%d files are new, want %d", got, small+100)
	}
}
