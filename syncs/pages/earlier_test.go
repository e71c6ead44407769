package pages

import (
	"slices"
	"testing"

	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

func TestReportWithEarlier(t *testing.T) {
	ctx := t.Context()
	s, _ := inMemory(t)
	deleted := func(path string) plan.Entry { return plan.Entry{Path: path, Outcome: plan.Deleted, Run: 2} }
	pending := plan.Entry{Path: "f", Action: plan.Copy, Source: &content.Version{}, Outcome: plan.New, Run: 2}
	earlier := tableOf(ctx, s, 2, deleted("a"), synced("b", 2), synced("c", 1), deleted("d"), failed("e", 2, errcode.State), pending, deleted("z"))
	run := &syncs.Run{
		Number:       3,
		Table:        tableOf(ctx, s, 3, synced("b", 2), synced("c", 1), synced("d", 3), synced("g", 3)),
		FolderErrors: []plan.FolderError{{Folder: "y/", Err: errcode.Errorf(errcode.State, "cause")}},
		Earlier:      syncs.EarlierRun{Number: 2, Table: earlier},
	}
	for _, c := range []struct {
		only []plan.Outcome
		want []string
	}{
		{nil, []string{"y/ failed", "a deleted", "b new", "c unchanged", "d new", "g new", "z deleted"}},
		{[]plan.Outcome{plan.Deleted}, []string{"a deleted", "z deleted"}},
		{[]plan.Outcome{plan.New}, []string{"b new", "d new", "g new"}},
		{[]plan.Outcome{plan.Unchanged}, []string{"c unchanged"}},
	} {
		var got []string
		for _, e := range must(collect(s.ReportWithEarlier(ctx, run, c.only))) {
			got = append(got, e.Path+" "+e.Outcome.String())
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("only %v: got %q, want %q", c.only, got, c.want)
		}
	}
	if err := s.Sweep(ctx, 3, run.Table); err != nil {
		t.Fatal(err)
	}
	if _, err := collect(s.ReportWithEarlier(ctx, run, nil)); !IsLost(err) {
		t.Errorf("without the earlier pages: %v", err)
	}
}
