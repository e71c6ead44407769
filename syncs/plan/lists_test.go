package plan_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

func withLongList(t *testing.T, change func(*plan.Spec)) *plan.Spec {
	spec := between("file:///from/", "file:///to/")
	for i := range 5000 {
		spec.Filter.Files = append(spec.Filter.Files, fmt.Sprint("z/", strings.Repeat("n", 240), i))
	}
	change(&spec)
	spec, invalid := plan.Normalize(spec)
	if invalid != nil || spec.LongList.Name == "" {
		t.Fatalf("Normalize gives the list %+v and %v; want a long list", spec.LongList, invalid)
	}
	return &spec
}

func TestForPagePreservesSelection(t *testing.T) {
	sum := content.Checksum{Algorithm: "md5", Digits: strings.Repeat("0", 32)}
	spec := withLongList(t, func(s *plan.Spec) {
		s.Filter.Files = append(s.Filter.Files, "a.tmp", "b/file", "b/file~", "c/", "d/e/other")
		s.Filter.Exclude = []string{"*.tmp"}
		s.BackupSuffix = "~"
		s.Checksums = map[string]content.Checksum{"b/file": sum, "y": sum}
	})
	whole := spec.Rules(1, time.Time{})
	for _, path := range []string{"a.tmp", "b/file", "b/unlisted", "c/in/folder", "d/e/unlisted", "d/f/unlisted", "unlisted"} {
		own := spec.ForPage([]plan.Entry{{Path: path}}, whole)
		part := own.Selection()
		if err := part.Err(); err != nil || len(own.Filter.Files) > 5 || len(own.Checksums) > 1 || own.Checksums[path] != spec.Checksums[path] {
			t.Errorf("the batch of %s has %d paths, the checksums %v, and the error %v", path, len(own.Filter.Files), own.Checksums, err)
		}
		for _, file := range []string{path, path + "~"} {
			if got := part.SelectsPath(file); got != whole.Filter.SelectsPath(file) {
				t.Errorf("the batch of %s selects %s: %t, unlike its sync", path, file, got)
			}
		}
		for i, c := range path {
			if folder := path[:i+1]; c == '/' && part.SkipsFolder(folder) != whole.Filter.SkipsFolder(folder) {
				t.Errorf("the batch of %s and its sync differ about the folder %s", path, folder)
			}
		}
	}
}

func TestUnloadedListSelectsNothing(t *testing.T) {
	selection := withLongList(t, func(*plan.Spec) {}).WithoutLongList().Selection()
	if selection.Err() == nil || selection.SelectsPath("unlisted") {
		t.Error("settings that lack their list select a file")
	}
}

func TestListSizeLimits(t *testing.T) {
	long := strings.Repeat("folder/", 500)
	for name, c := range map[string]struct {
		list  func(*plan.Spec) *[]string
		items int
	}{
		"paths":    {func(s *plan.Spec) *[]string { return &s.Filter.Files }, 15_000},
		"patterns": {func(s *plan.Spec) *[]string { return &s.Filter.Exclude }, 400},
	} {
		spec := between("file:///from/", "file:///to/")
		list := c.list(&spec)
		for i := range c.items {
			*list = append(*list, fmt.Sprint(i, long, "x"))
		}
		if _, err := plan.Normalize(spec); err == nil || err.Code != errcode.TooLarge {
			t.Errorf("too many %s: %v; want %s", name, err, errcode.TooLarge)
		}
	}
}
