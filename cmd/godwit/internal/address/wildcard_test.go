package address

import (
	"slices"
	"testing"
)

func TestWildcards(t *testing.T) {
	files := []string{"*.csv", "a b.csv", "a.csv", "d.csv/x", "d/a.csv", "d/e/a.csv", "{a}.csv"}
	for _, c := range []struct {
		url, folder string
		recursive   bool
		want        []string
	}{
		{"sftp://u:p*@h/out/*.csv", "sftp://u:p*@h/out/", false, []string{"*.csv", "a b.csv", "a.csv", "{a}.csv"}},
		{"ftp://h/a%20?.csv", "ftp://h/", false, []string{"a b.csv"}},
		{"webdav://[::1]/%2A.cs[uv]", "webdav://[::1]/", false, []string{"*.csv"}},
		{"s3://b/p/{a}*", "s3://b/p/", false, []string{"{a}.csv"}},
		{"file:///a%20*", "file:///", false, []string{"a b.csv"}},
		{"https://h/pub/a.*", "https://h/pub/", false, []string{"a.csv"}},
		{"s3://b/*/a.csv", "s3://b/", false, []string{"d/a.csv"}},
		{"s3://b/**/a.csv", "s3://b/", false, []string{"a.csv", "d/a.csv", "d/e/a.csv"}},
		{"s3://b/d**.csv", "s3://b/", false, []string{"d.csv/x", "d/a.csv", "d/e/a.csv"}},
		{"s3://b/[[:lower:]].csv", "s3://b/", false, []string{"a.csv"}},
		{"hf://o/n/d*", "hf://o/n/", false, nil},
		{"hf://o/n/d*", "hf://o/n/", true, []string{"d.csv/x", "d/a.csv", "d/e/a.csv"}},
	} {
		w := CutWildcard(c.url)
		filter := w.Filter(c.recursive).Compile()
		got := slices.DeleteFunc(slices.Clone(files), func(path string) bool { return !filter.SelectsPath(path) })
		if w.Folder != c.folder || !slices.Equal(got, c.want) {
			t.Errorf("%s: %q in %s, want %q in %s", c.url, got, w.Folder, c.want, c.folder)
		}
	}
	for _, url := range []string{"https://h/a?b=*", "sftp://u:p*@h/a", "sftp://[::1]/%2A", "https://h/a[1]", "*.csv"} {
		if w := CutWildcard(url); w != nil {
			t.Errorf("CutWildcard(%q) = %+v, want nil", url, w)
		}
	}
}

func FuzzCutWildcard(f *testing.F) {
	f.Add("sftp://h/a/%2A[b]*/c")
	f.Fuzz(func(t *testing.T, url string) {
		if w := CutWildcard(url); w != nil && (w.Folder[len(w.Folder)-1] != '/' || CutWildcard(w.Folder) != nil) {
			t.Errorf("CutWildcard(%q) = %+v, want a folder that ends in a slash and has no wildcard", url, w)
		}
	})
}
