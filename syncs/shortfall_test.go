package syncs

import (
	"strings"
	"testing"

	"godwit/syncs/filter"
	"godwit/syncs/plan"
)

func TestShortfall(t *testing.T) {
	type counts struct{ vanished, links, special, kept, filtered int64 }
	list := filter.Filter{Files: []string{"a", "b"}}
	moves := plan.Options{RemoveSource: true}
	requested := Scope{Requested: true}
	moved := func(n int64) State {
		return State{LastArrival: epoch, Runs: []Run{{Number: 1, Counts: plan.Counts{Removed: n}}}}
	}
	otherList := moved(2)
	otherList.ListedFrom = 2
	for name, c := range map[string]struct {
		state  State
		spec   plan.Spec
		scope  Scope
		counts counts
		want   string
	}{
		"no listed path":         {spec: plan.Spec{Filter: list}, counts: counts{vanished: 2}, want: NoListedPath},
		"an unread long list":    {spec: plan.Spec{LongList: plan.ListRef{Name: "n", Paths: 2}}, counts: counts{vanished: 2}, want: NoListedPath},
		"no named file":          {scope: Scope{Partial: true}, counts: counts{vanished: 1}, want: NoListedPath},
		"one listed path":        {spec: plan.Spec{Filter: list}, counts: counts{vanished: 1, kept: 1}, want: "is missing 1 of"},
		"the other is too small": {spec: plan.Spec{Filter: list}, counts: counts{vanished: 1, filtered: 1}, want: "is missing 1 of"},
		"the other is a folder":  {spec: plan.Spec{Filter: filter.Filter{Files: []string{"a", "b/"}}}, counts: counts{vanished: 1}, want: "is missing 1 of"},
		"a link is not followed": {spec: plan.Spec{Links: plan.LinksFollow}, counts: counts{links: 1, kept: 1}, want: "could not follow"},
		"a move of another list": {state: otherList, spec: plan.Spec{Filter: list, Options: moves}, scope: requested, counts: counts{vanished: 2}, want: NoListedPath},
		"a path never moved":     {state: moved(1), spec: plan.Spec{Filter: list, Options: moves}, scope: requested, counts: counts{vanished: 2}, want: "is missing 1 of"},

		"an empty source":           {},
		"only a pipe":               {counts: counts{special: 1}},
		"a move of only links":      {spec: plan.Spec{Options: moves}, scope: requested, counts: counts{links: 1}},
		"an outbox with a link":     {spec: plan.Spec{Options: plan.Options{Outbox: true}}, scope: requested, counts: counts{links: 1}},
		"all files are excluded":    {spec: plan.Spec{Filter: filter.Filter{Exclude: []string{"*.log"}}}, counts: counts{links: 1}},
		"no file is included":       {spec: plan.Spec{Filter: filter.Filter{Include: []string{"*.csv"}}}, counts: counts{links: 1}},
		"a temporary file is gone":  {counts: counts{vanished: 1}},
		"only checksums are listed": {spec: plan.Spec{LongList: plan.ListRef{Name: "n", Checksums: 2}}, counts: counts{vanished: 1}},
		"a failed file is gone":     {scope: Scope{Partial: true, Retry: true}, counts: counts{vanished: 1}},
		"all files are kept":        {counts: counts{kept: 2, links: 1}},
		"all files are too old":     {counts: counts{filtered: 2, links: 1}},
		"links are to stay":         {spec: plan.Spec{Links: plan.LinksSkip, Options: moves}, scope: requested, counts: counts{links: 1}},
		"a resumed move":            {state: moved(2), spec: plan.Spec{Filter: list, Options: moves}, scope: requested, counts: counts{vanished: 2}},
		"a named file was moved":    {state: moved(1), spec: plan.Spec{Options: moves}, scope: Scope{Requested: true, Partial: true}, counts: counts{vanished: 1}},
		"an inbox awaits its list":  {spec: plan.Spec{Filter: list, Options: moves}, counts: counts{vanished: 2}},
		"a new inbox with a link":   {spec: plan.Spec{Options: moves}, counts: counts{links: 1}},
		"an idle inbox with a link": {state: moved(1), spec: plan.Spec{Options: moves}, scope: requested, counts: counts{links: 1}},
		"only broken links":         {counts: counts{links: 2}},
	} {
		run := &Run{Number: 2, Scope: c.scope, Counts: plan.Counts{SkippedLinks: c.counts.links, SkippedSpecial: c.counts.special}}
		run.Counts.Done[plan.Vanished].Files = c.counts.vanished
		run.Counts.Done[plan.Skipped].Files = c.counts.links + c.counts.special + c.counts.kept
		run.Cursor.Listed.Source = c.counts.kept + c.counts.filtered
		if got := c.state.shortfall(&c.spec, run); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: the shortfall is %q, want %q", name, got, c.want)
		}
	}
}
