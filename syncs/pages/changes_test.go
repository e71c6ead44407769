package pages_test

import (
	"testing"

	"godwit/storage/storagetest"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
)

func TestLargeReportKeepsItsDeletions(t *testing.T) {
	store := pages.Open(storagetest.NewMemory(), "pages/s.1/")
	ref, err := store.Put(t.Context(), 2, []plan.Entry{
		{Path: "a", Outcome: plan.New, Run: 1},
		{Path: "b", Outcome: plan.New, Run: 2},
		{Path: "c", Outcome: plan.Deleted, Run: 2},
		{Path: "d", Outcome: plan.Deleted, Run: 2},
	})
	if err != nil {
		t.Fatal(err)
	}
	for limit, want := range map[int64]string{3: "bcd", 2: "cd", 1: "c"} {
		past := syncs.Run{Number: 2, Status: syncs.StatusSucceeded, Table: plan.Table{ref}}
		if past.Table, err = store.CompactChanges(t.Context(), 3, past, limit); err != nil {
			t.Fatal(err)
		}
		got := ""
		for entries := range store.Changes(t.Context(), &past, "", nil) {
			for _, e := range entries {
				got += e.Path
			}
		}
		if got != want {
			t.Errorf("the limit %d keeps %q, want %q", limit, got, want)
		}
	}
}
