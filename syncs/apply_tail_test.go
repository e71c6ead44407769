package syncs_test

import (
	"slices"
	"testing"

	"godwit/syncs"
	"godwit/syncs/plan"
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
	if got := w.wantLast(syncs.StatusSucceeded).Counts.Done[plan.New].Files; got != small+100 {
		t.Errorf("%d files are new, want %d", got, small+100)
	}
}

func TestNewRateLimitHoldsForTheRestOfTheTail(t *testing.T) {
	const small = 60
	w := newSimulation(t, append(slices.Repeat([]page{{copies: 1}}, small), page{copies: 100})...)
	w.nodes = 2
	w.start(settings())
	w.until(func() bool {
		return slices.ContainsFunc(w.record.Work.Open, func(b syncs.OpenBatch) bool { return b.Page == small })
	})
	limited := settings()
	limited.Template.RateLimit = 1000
	if err := w.apply(syncs.Create{Spec: &limited, Replace: true}); err != nil {
		t.Fatal(err)
	}
	w.until(w.record.Spec.HasRunLimit)
	earlier := map[string]bool{}
	for _, b := range w.record.Work.Open {
		earlier[b.ID] = true
	}
	w.crash()
	most := 0
	for w.step() {
		working := 0
		for id, b := range w.batches {
			if b.status.Result == nil && !earlier[id] {
				working++
			}
		}
		most = max(most, working)
	}
	if copied := w.wantLast(syncs.StatusSucceeded).Counts.Done[plan.New].Files; most != 1 || copied != small+100 {
		t.Errorf("got %d new batches at a time and %d files, want 1 and %d", most, copied, small+100)
	}
}
