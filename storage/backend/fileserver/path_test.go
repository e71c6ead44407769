package fileserver

import (
	"path"
	"strings"
	"testing"
)

func FuzzPaths(f *testing.F) {
	for _, name := range []string{"", "/", "a/./b//", "/link/../d", "link/../d/"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		hide := strings.NewReplacer("..", "up").Replace
		got := [...]string{hide(Clean(name)), hide(Dir(name)), hide(Join(name, "x"))}
		want := [...]string{path.Clean(hide(name)), path.Dir(hide(name)), path.Join(hide(name), "x")}
		if got != want {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	})
}
