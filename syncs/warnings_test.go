package syncs

import (
	"iter"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/content"
)

var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func pagesOf(index [][]plan.Entry) iter.Seq2[[]plan.Entry, error] {
	return func(yield func([]plan.Entry, error) bool) {
		_ = slices.ContainsFunc(index, func(page []plan.Entry) bool { return !yield(page, nil) })
	}
}

// mirrored runs a mirror between two maps, and deletes nothing.
type mirrored struct {
	source, destination map[string]content.Version
	index               [][]plan.Entry
	rules               plan.Rules
}

func listingOf(versions map[string]content.Version) iter.Seq[plan.File] {
	var all []plan.File
	for _, path := range slices.Sorted(maps.Keys(versions)) {
		all = append(all, plan.File{Path: path, Version: versions[path]})
	}
	return slices.Values(all)
}

func (m *mirrored) run(t *testing.T) *Run {
	m.rules.Run++
	run := &Run{Status: StatusSucceeded, Planned: true}
	in := plan.Input{Source: listingOf(m.source), Destination: listingOf(m.destination), Index: pagesOf(m.index)}
	m.index = nil
	for page, err := range plan.Pages(&m.rules, in) {
		if err != nil {
			t.Fatal(err)
		}
		for i := range page.Entries {
			e := &page.Entries[i]
			if e.Action == plan.Copy || e.Action == plan.Verify {
				m.destination[e.Path] = *e.Source
				e.Succeed(e.Outcome, m.rules.InSync(*e.Source, *e.Source))
			}
			run.Counts.Count(e, m.rules.Run)
		}
		m.index = append(m.index, page.Entries)
		run.Cursor = page.Next
	}
	return run
}

func TestWarnings(t *testing.T) {
	w := mirrored{
		source:      map[string]content.Version{"a": {Size: 3, ModTime: epoch}},
		destination: map[string]content.Version{"foreign": {Size: 3, ModTime: epoch}},
		rules:       plan.Rules{Folders: true, Started: epoch.Add(time.Hour), Delete: plan.DeleteOwn},
	}
	expect := func(extra int64, want string) {
		t.Helper()
		run := w.run(t)
		got := strings.Join(Warnings(&plan.Spec{Delete: w.rules.Delete}, run), "\n")
		if !strings.Contains(got, want) || (want == "") != (got == "") || run.Cursor.Findings.Extra != extra {
			t.Errorf("run %d: %d extra files and the warnings %q, want %d and %q", w.rules.Run, run.Cursor.Findings.Extra, got, extra, want)
		}
	}
	expect(1, "")
	clear(w.destination)
	expect(0, "destination was empty")
	w.rules.Delete = ""
	clear(w.source)
	expect(1, "")
}
