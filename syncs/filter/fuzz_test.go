package filter_test

import (
	"strings"
	"testing"

	"godwit/syncs/filter"
	"godwit/syncs/plan"
	"godwit/transfer/place"
)

func FuzzFilter(f *testing.F) {
	f.Add("d/*.csv", "tmp/**", "d/a.csv")
	f.Add("/d", "x/", "d/e/f")
	f.Add("{a/b,c}/*", "*.tmp", "a/b/c")
	f.Add("*/**/c", "b/***", "a/b/c")
	f.Add(`+ [[:alpha:]]**\]`, "- []-a]", "b/c]")
	f.Fuzz(func(t *testing.T, include, exclude, path string) {
		if len(include)+len(exclude)+len(path) > 60 || plan.CheckPath(path) != nil || strings.Contains(path, filter.Filler) {
			return
		}
		settings := filter.Filter{Include: []string{include}, Exclude: []string{exclude}}
		if err := filter.CheckConsistent(settings, []string{path}); err != nil {
			t.Error(err)
		}
		s := settings.Compile()
		s.Warnings()
		has := func(name string) bool { return strings.HasPrefix(path+"/", name+"/") }
		source := filter.Folder{End: place.EndAt("sftp://a/b/c/"), Has: has}
		filter.Patterns{Filter: settings, Source: source, Removal: true}.Mistakes()
	})
}
