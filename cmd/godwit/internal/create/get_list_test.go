package create

import (
	"testing"

	"godwit/internal/manifest"
)

func TestEntryDestination(t *testing.T) {
	for _, c := range []struct{ dest, dir, Folder, want string }{
		{"", "", "", ""},
		{"a", "", "", "a"},
		{"a", "", "dl/", "dl/a"},
		{"", "", "dl", "dl/"},
		{"a", "own", "dl", "own/a"},
		{"/abs", "", "dl", "/abs"},
		{"s3://b/k", "", "dl", "s3://b/k"},
		{"k", "", "s3://b/p", "s3://b/p/k"},
	} {
		e := manifest.Entry{Dest: c.dest, Dir: c.dir}
		if got := destinationOf(e, c.Folder); got != c.want {
			t.Errorf("destinationOf(%+v, %q) = %q, want %q", e, c.Folder, got, c.want)
		}
	}
}
