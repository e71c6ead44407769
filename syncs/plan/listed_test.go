package plan

import (
	"maps"
	"slices"
	"testing"

	"godwit/syncs/filter"
	"godwit/transfer/content"
)

func TestListedNonFilesCountAsVanished(t *testing.T) {
	file := func(path string) File { return File{Path: path, Version: content.Version{Size: 1, ETag: "1"}} }
	rules := &Rules{Run: 1, Filter: filter.Filter{Files: []string{"a", "b", "dir", "kept", "x.tmp", "z"}, Exclude: []string{"*.tmp"}}.Compile()}
	got := map[string]Outcome{}
	for page, err := range Pages(rules, Input{
		Source: slices.Values([]File{file("b"), file("dir/c")}), Destination: slices.Values([]File{file("kept")}),
		Index: func(func([]Entry, error) bool) {},
	}) {
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range page.Entries {
			got[e.Path] = e.Outcome
		}
	}
	if want := map[string]Outcome{"a": Vanished, "b": New, "dir": Vanished, "kept": Vanished, "z": Vanished}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
