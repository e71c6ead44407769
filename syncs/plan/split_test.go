package plan

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"godwit/transfer/content"
)

func pageToCopy(files int, size int64) *Page {
	page := &Page{}
	for i := range files {
		page.Entries = append(page.Entries, Entry{Path: fmt.Sprint(i), Action: Copy, Source: &content.Version{Size: size}})
	}
	return page
}

// batchLengths returns the number of files in each batch when all pages arrive at once.
func batchLengths(t *testing.T, nodes, pages, files int, size int64) (lengths []int) {
	t.Helper()
	plan := func(yield func(*Page, error) bool) {
		for range pages {
			yield(pageToCopy(files, size), nil)
		}
	}
	for page := range Split(plan, nodes, func() time.Time { return time.Time{} }) {
		if got := slices.Concat(page.Parts()...); !reflect.DeepEqual(got, page.Entries) {
			t.Fatalf("the parts have %v, want %v", got, page.Entries)
		}
		for _, part := range page.Parts() {
			lengths = append(lengths, len(part))
		}
	}
	return lengths
}

func TestSplit(t *testing.T) {
	for name, tc := range map[string]struct {
		nodes, pages, files int
		size                int64
		want                []int
	}{
		"one node":    {1, 2, 4, 13 << 20, []int{4, 4}},
		"few files":   {8, 4, 4, 13 << 20, slices.Repeat([]int{1}, 16)},
		"little work": {8, 1, 50, 100, []int{50}},
		"large files": {8, 1, 12, 17 << 20, []int{12}},
		"long run":    {2, 70, 10, 6 << 20, slices.Repeat([]int{10}, 70)},
	} {
		if got := batchLengths(t, tc.nodes, tc.pages, tc.files, tc.size); !slices.Equal(got, tc.want) {
			t.Errorf("%s: got batches of %v files, want %v", name, got, tc.want)
		}
	}
}

func TestFinalBatchesAreSmaller(t *testing.T) {
	got := batchLengths(t, 2, 10, 64, 1<<20)
	if got[0] != 64 || slices.Max(got[len(got)-6:]) > 10 {
		t.Errorf("got batches of %v files, want 64 at first and at most 10 in the last six", got)
	}
}

func TestSplitDoesNotBufferSlowPagesOrErrors(t *testing.T) {
	var now time.Time
	var got []error
	failure := errors.New("on purpose")
	plan := func(yield func(*Page, error) bool) {
		now = now.Add(slowPage)
		yield(pageToCopy(1, 1), nil)
		if len(got) != 1 {
			t.Errorf("got %d pages after a slow one, want 1", len(got))
		}
		yield(pageToCopy(1, 1), nil)
		yield(nil, failure)
	}
	for _, err := range Split(plan, 3, func() time.Time { return now }) {
		got = append(got, err)
	}
	if want := []error{nil, nil, failure}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestSplitSpreadsTinyFilesAcrossNodes(t *testing.T) {
	var got []int
	plan := func(yield func(*Page, error) bool) {
		page := pageToCopy(PageEntries, 4<<10)
		for i := range page.Entries {
			page.Counts.Count(&page.Entries[i], 0)
		}
		yield(page, nil)
		if want := []int{334, 334, 332}; !slices.Equal(got, want) {
			t.Errorf("got batches of %v files before the next page, want %v", got, want)
		}
	}
	for page := range Split(plan, 3, func() time.Time { return time.Time{} }) {
		for _, part := range page.Parts() {
			got = append(got, len(part))
		}
	}
}
