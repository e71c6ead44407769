package plan

import (
	"slices"
	"testing"
)

func TestOneWayIgnoresDestinationOnlyFolders(t *testing.T) {
	source := []File{{Path: "a"}, {Path: "needed/x"}, {Path: "needed/y"}}
	destination := []File{{Path: "extra"}, {Path: "lost+found/", Err: errBrokenLink()}, {Path: "needed/", Err: errBrokenLink()}}
	var got []string
	rules := &Rules{OneWay: true}
	for e := range rules.Pairs(slices.Values(source), slices.Values(destination), nil, func(e FolderError) { got = append(got, e.Folder) }) {
		got = append(got, e.Path)
	}
	if want := []string{"a", "needed/"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
