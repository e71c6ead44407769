package tree

import (
	"strings"
	"testing"
)

func TestPatterns(t *testing.T) {
	for _, tc := range []struct{ pattern, matching, others string }{
		{"*.csv", "a.csv d/e/a.csv x.csv/b", "a.csv.gz csv"},
		{"/*.csv", "a.csv", "d/a.csv"},
		{"d/*.csv", "d/a.csv", "a.csv e/d/a.csv d/e/a.csv"},
		{"./build", "build build/o", "d/build/o"},
		{"d/**", "d/a d/e/a", "e/d/a dd/a"},
		{"**/e/*.{csv,txt}", "e/a.csv d/e/a.txt", "e/a.bin"},
		{".git", ".git .git/config d/.git/x", ".github/x"},
		{"tmp/", "tmp/a d/tmp/a", "tmp d/tmp"},
		{`a\[1\]`, "a[1]", "a1"},
	} {
		include, exclude := Filter{Include: []string{tc.pattern}}, Filter{Exclude: []string{tc.pattern}}
		for paths, want := range map[string]bool{tc.matching: true, tc.others: false} {
			for path := range strings.FieldsSeq(paths) {
				if include.SelectsPath(path) != want || exclude.SelectsPath(path) == want {
					t.Errorf("%s matches %s: want %v", tc.pattern, path, want)
				}
			}
		}
	}
}

func TestSkippedFolders(t *testing.T) {
	for folder, f := range map[string]Filter{
		"d/.git/": {Exclude: []string{".git"}},
		"tmp/":    {Exclude: []string{"tmp/**"}},
		"e/":      {Include: []string{"d/*.csv"}},
		"b/":      {Files: []string{"a/x", "c/x"}},
	} {
		if !f.SkipsFolder(folder) {
			t.Errorf("%+v lists %s", f, folder)
		}
	}
}

// FuzzFilter checks that a folder is never skipped while a file in it is selected.
func FuzzFilter(f *testing.F) {
	f.Add("d/*.csv", "tmp/**", "d/a.csv")
	f.Add("/d", "x/", "d/e/f")
	f.Add("{a/b,c}/*", "*.tmp", "a/b/c")
	f.Add("*/**/c", "b/**", "a/b/c")
	f.Fuzz(func(t *testing.T, include, exclude, path string) {
		filter := Filter{Include: []string{include}, Exclude: []string{exclude}}
		if len(include)+len(exclude)+len(path) > 60 || filter.Check() != nil || CheckPath(path, true) != nil || !filter.SelectsPath(path) {
			return
		}
		for i, c := range path {
			if c == '/' && filter.SkipsFolder(path[:i+1]) {
				t.Errorf("%s is skipped", path[:i+1])
			}
		}
	})
}
