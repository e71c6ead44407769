package walk

import (
	"cmp"
	"strconv"
	"testing"
)

func TestProgress(t *testing.T) {
	const length = 50_000 // pages
	names := func(first, count int) (all []string) {
		for i := range count {
			all = append(all, strconv.Itoa(first+i))
		}
		return all
	}
	for name, tc := range map[string]struct {
		page func(n int) []string
		// unpaged is set if the server sends all entries in one response.
		unpaged bool
		// failsBy is the page by which the listing must have failed, or 0 if it must not fail.
		failsBy int
	}{
		"empty pages":           {page: func(int) []string { return nil }, failsBy: maxStalePages},
		"same entry":            {page: func(int) []string { return names(0, 1) }, failsBy: maxStalePages + 1},
		"same full page":        {page: func(int) []string { return names(0, 1000) }, failsBy: 20},
		"cycle of pages":        {page: func(n int) []string { return names(n%50*1000, 1000) }, failsBy: 120},
		"stuck after a while":   {page: func(n int) []string { return names(min(n, 1000)*100, 100) }, failsBy: 2200},
		"same line":             {page: func(int) []string { return []string{"."} }, unpaged: true, failsBy: spareEntries + 2},
		"long cycle of entries": {page: func(n int) []string { return names(n%15_000, 1) }, unpaged: true, failsBy: 41_000},

		"one entry per page":   {page: func(n int) []string { return names(n, 1) }},
		"descending":           {page: func(n int) []string { return names(-n, 1) }, unpaged: true},
		"overlapping pages":    {page: func(n int) []string { return names(n, 2) }},
		"each page twice":      {page: func(n int) []string { return names(n/2*3, 3) }},
		"same first entry":     {page: func(n int) []string { return append(names(-1, 1), names(n, 1)...) }},
		"mostly empty pages":   {page: func(n int) []string { return names(n, n%9000/8999) }},
		"prefix on many pages": {page: func(n int) []string { return names(n/5000, 1) }},
		"whole listing twice":  {page: func(n int) []string { return names(n%(length/2), 1) }, unpaged: true},
	} {
		var p Progress
		n := 0
	pages:
		for ; n < length; n++ {
			if !tc.unpaged && p.Page() != nil {
				break
			}
			for _, name := range tc.page(n) {
				if p.Entry(name) != nil {
					break pages
				}
			}
		}
		if (tc.failsBy == 0 && n < length) || (tc.failsBy > 0 && n > tc.failsBy) {
			t.Errorf("%s: stopped at page %d of %d, want a failure by page %d (0 for none)", name, n, length, tc.failsBy)
		}
	}
}

func TestProgressOfAHugeListing(t *testing.T) {
	var p Progress
	for n := range maxNames + 10 {
		if e := cmp.Or(p.Page(), p.Entry(strconv.Itoa(n))); e != nil {
			t.Fatalf("page %d: %v", n, e)
		}
	}
	if len(p.seen) > maxNames {
		t.Errorf("%d names are kept, want at most %d", len(p.seen), maxNames)
	}
}
