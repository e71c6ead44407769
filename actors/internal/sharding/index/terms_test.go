package index

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"godwit/internal/seedtest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// TestFilters compares what the index finds with a scan, after entries have changed and gone.
func TestFilters(t *testing.T) {
	random := rand.New(rand.NewPCG(seedtest.Seed(), 2))
	oneOf := func(values ...string) string { return values[random.IntN(len(values))] }
	x := NewIndex(nil)
	all := make([]*Entry, 500)
	for range 3000 {
		n := random.IntN(len(all))
		all[n] = new(EntryOf(&transfer.State{
			Phase: transfer.Phase(oneOf("QUEUED", "FAILED")),
			Spec: request.Spec{
				ID: fmt.Sprintf("t%03d", n), Group: oneOf("", "a", "b"), CompletionGroup: oneOf("", "a"),
				Labels: map[string]string{"job": fmt.Sprint(n % 50), oneOf("team", "site"): oneOf("", "a", "a=b")},
			},
		}))
		x.Put(all[n])
		if random.IntN(10) == 0 {
			x.Remove(all[n])
			all[n] = nil
		}
	}
	for name, q := range map[string]*Query{
		"group":            {Group: "a"},
		"completion group": {CompletionGroup: "a"},
		"attention":        {NeedsAttention: true},
		"code":             {AttentionCode: string(errcode.Internal)},
		"label":            {Labels: map[string]string{"job": "7"}},
		"missing label":    {Labels: map[string]string{"team": ""}},
		"several":          {Labels: map[string]string{"team": "a=b"}, Group: "b", Statuses: []string{"QUEUED"}},
		"later page":       {Group: "a", After: Cursor{ID: "t250"}},
	} {
		q.Order = ByID
		want := slices.DeleteFunc(slices.Clone(all), func(e *Entry) bool { return e == nil || !e.Matches(q) || !e.Follows(q) })
		got := slices.DeleteFunc(candidates(x, q), func(e *Entry) bool { return !e.Matches(q) })
		if len(want) == 0 || !slices.Equal(got, want) {
			t.Errorf("%s: %d entries, want %d", name, len(got), len(want))
		}
	}
}

func TestSearchFindsLabels(t *testing.T) {
	labeled := EntryOf(&transfer.State{Spec: request.Spec{ID: "a", Labels: map[string]string{"team": "blue", "site": "x=y"}}})
	plain := EntryOf(&transfer.State{Spec: request.Spec{ID: "b"}})
	for search, want := range map[string]bool{
		"team=blue": true, "Team=BLUE": true, "team=": true, "site=x=y": true,
		"team": false, "blue": false, "team=blu": false, "eam=blue": false, "=": false, "x=y": false, "site=x=": false, "other=": false,
	} {
		if got := labeled.Matches(&Query{Search: search}); got != want {
			t.Errorf("%q finds the labeled transfer: %v, want %v", search, got, want)
		}
		if plain.Matches(&Query{Search: search}) {
			t.Errorf("%q finds a transfer without labels", search)
		}
	}
}

// TestFiltersDoNotScan: a query visits the entries of its rarest term, and few others.
func TestFiltersDoNotScan(t *testing.T) {
	x := NewIndex(nil)
	for n := range 5000 {
		id := fmt.Sprint(n)
		x.Put(new(EntryOf(&transfer.State{Spec: request.Spec{ID: id, Group: "all", Labels: map[string]string{"job": id}}})))
	}
	var visited []int
	for n := range 21 { // some may share the bucket of the group
		visited = append(visited, len(candidates(x, &Query{Group: "all", Labels: map[string]string{"job": fmt.Sprint(n)}})))
	}
	slices.Sort(visited)
	if visited[len(visited)/2] > 50 {
		t.Errorf("entries visited for one match: %v", visited)
	}
}

func candidates(x *Index, q *Query) (found []*Entry) {
	x.Each(q, func(e *Entry) bool {
		found = append(found, e)
		return true
	})
	return found
}
