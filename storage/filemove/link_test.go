package filemove

import (
	"os"
	"testing"

	"godwit/transfer/errcode"
)

func TestBrokenLinkIsNotLeftAside(t *testing.T) {
	dir := t.TempDir()
	must(t, os.Symlink("target", dir+"/link"))
	src := copied(t, dir+"/link", "one")
	setAside(t, src)
	must(t, os.Remove(dir+"/target"))
	if err := Remove(t.Context(), src); !errcode.Has(err, errcode.SourceChanged) {
		t.Errorf("got %v, want source.changed", err)
	}
	expectNames(t, dir, "link")
}
