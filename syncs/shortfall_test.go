package syncs

import (
	"strings"
	"testing"
)

func TestShortfall(t *testing.T) {
	type counts struct{ vanished, links, special, kept, filtered int64 }
	list := Filter{Files: []string{"a", "b"}}
	moves := Options{RemoveSource: true}
	strictMove := Options{RemoveSource: true, RequireListed: true}
	requested := Scope{Requested: true}
	moved := func(n int64) State {
		return State{LastArrival: epoch, Runs: []Run{{Number: 1, Counts: Counts{Removed: n}}}}
	}
	otherList := moved(2)
	otherList.ListedFrom = 2
	for name, c := range map[string]struct {
		state  State
		spec   Spec
		scope  Scope
		counts counts
		want   string
	}{
		"no listed path":         {spec: Spec{Filter: list}, counts: counts{vanished: 2}, want: NoListedPath},
		"an unread long list":    {spec: Spec{LongList: ListRef{Name: "n", Paths: 2}}, counts: counts{vanished: 2}, want: NoListedPath},
		"no named file":          {scope: Scope{Partial: true}, counts: counts{vanished: 1}, want: NoListedPath},
		"one required path":      {spec: Spec{Filter: list, Options: Options{RequireListed: true}}, counts: counts{vanished: 1, kept: 1}, want: "lacks 1 of"},
		"a link is not followed": {spec: Spec{Links: LinksFollow}, counts: counts{links: 1, kept: 1}, want: "could not be followed"},
		"only links":             {counts: counts{links: 2}, want: "only 2 symbolic links"},
		"a link and a pipe":      {counts: counts{links: 1, special: 1}, want: "only 1 symbolic link"},
		"only listed links":      {spec: Spec{Filter: list}, counts: counts{links: 2}, want: "only 2 symbolic links"},
		"a move of another list": {state: otherList, spec: Spec{Filter: list, Options: moves}, scope: requested, counts: counts{vanished: 2}, want: NoListedPath},
		"a path never moved":     {state: moved(1), spec: Spec{Filter: list, Options: strictMove}, scope: requested, counts: counts{vanished: 2}, want: "lacks 1 of"},

		"an empty source":            {},
		"only a pipe":                {counts: counts{special: 1}},
		"a move of only links":       {spec: Spec{Options: moves}, scope: requested, counts: counts{links: 1}},
		"an outbox with a link":      {spec: Spec{Options: Options{Outbox: true}}, scope: requested, counts: counts{links: 1}},
		"all files are excluded":     {spec: Spec{Filter: Filter{Exclude: []string{"*.log"}}}, counts: counts{links: 1}},
		"no file is included":        {spec: Spec{Filter: Filter{Include: []string{"*.csv"}}}, counts: counts{links: 1}},
		"one listed path":            {spec: Spec{Filter: list}, counts: counts{vanished: 1, kept: 1}},
		"a listed file is too small": {spec: Spec{Filter: list}, counts: counts{vanished: 1, filtered: 1}},
		"a listed folder is empty":   {spec: Spec{Filter: Filter{Files: []string{"a", "b/"}}}, counts: counts{vanished: 1}},
		"a temporary file is gone":   {counts: counts{vanished: 1}},
		"only checksums are listed":  {spec: Spec{LongList: ListRef{Name: "n", Checksums: 2}}, counts: counts{vanished: 1}},
		"a failed file is gone":      {scope: Scope{Partial: true, Retry: true}, counts: counts{vanished: 1}},
		"all files are kept":         {counts: counts{kept: 2, links: 1}},
		"all files are too old":      {counts: counts{filtered: 2, links: 1}},
		"links are to stay":          {spec: Spec{Links: LinksSkip, Options: moves}, scope: requested, counts: counts{links: 1}},
		"a resumed move":             {state: moved(2), spec: Spec{Filter: list, Options: strictMove}, scope: requested, counts: counts{vanished: 2}},
		"a named file was moved":     {state: moved(1), spec: Spec{Options: moves}, scope: Scope{Requested: true, Partial: true}, counts: counts{vanished: 1}},
		"an inbox awaits its list":   {spec: Spec{Filter: list, Options: moves}, counts: counts{vanished: 2}},
		"a new inbox with a link":    {spec: Spec{Options: moves}, counts: counts{links: 1}},
		"an idle inbox with a link":  {state: moved(1), spec: Spec{Options: moves}, scope: requested, counts: counts{links: 1}},
	} {
		run := &Run{Number: 2, Scope: c.scope, Counts: Counts{SkippedLinks: c.counts.links, SkippedSpecial: c.counts.special}}
		run.Counts.Done[Vanished].Files = c.counts.vanished
		run.Counts.Done[Skipped].Files = c.counts.links + c.counts.special + c.counts.kept
		run.Cursor.Listed.Source = c.counts.kept + c.counts.filtered
		if got := c.state.shortfall(&c.spec, run); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: the shortfall is %q, want %q", name, got, c.want)
		}
	}
}

func TestExplicitSkipIsNoOtherSetting(t *testing.T) {
	for _, c := range []struct {
		links        LinkMode
		movesFolders bool
		same         bool
	}{{LinksSkip, false, true}, {LinksSkip, true, false}, {LinksKeep, false, false}} {
		var usual Spec
		usual.RemoveSourceDirs = c.movesFolders
		explicit := usual
		explicit.Links = c.links
		if sameSettings(&usual, &explicit) != c.same || sameWork(&explicit, &usual) != c.same {
			t.Errorf("%+v: the comparison with the default is wrong", c)
		}
	}
}
