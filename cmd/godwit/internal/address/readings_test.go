package address

import (
	"slices"
	"testing"

	"godwit/transfer/place"
)

func TestLiteralReadings(t *testing.T) {
	for arg, want := range map[string][]string{
		"sftp://h/x%20y":          {"sftp://h/x%2520y"},
		"ftp://u:p%40w@h/a b/c":   nil,
		"bob@h:x%20y z":           {"sftp://bob@h/~/x%2520y%20z"},
		"webdav://h/a%20b/c/%41/": {"webdav://h/a%2520b/c/%2541/", "webdav://h/a%20b/c/%2541/"},
		"sftp://h/100%/x%20y":     nil,
		"https://h/x%20y":         nil,
		"s3://b/x%20y":            nil,
		"x%20y":                   nil,
	} {
		if got := LiteralURLs(arg); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", arg, got, want)
		}
	}
}

func FuzzLiteralURLs(f *testing.F) {
	f.Add("a%20b/c %41")
	f.Fuzz(func(t *testing.T, path string) {
		arg := "sftp://h/" + path
		for _, url := range LiteralURLs(arg) {
			if url == CompleteExact(arg) || place.Of(url).Host() != "h" {
				t.Errorf("%q has the reading %q", arg, url)
			}
		}
	})
}
