package disk

import (
	"os"
	"path/filepath"
	"testing"
)

func TestIsRoot(t *testing.T) {
	folder := t.TempDir()
	link := filepath.Join(folder, "link")
	if err := os.Symlink("/", link); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]bool{"/": true, "//": true, "/.": true, "/..": true, link: true, folder: false, folder + "/none": false, "": false} {
		if got := IsRoot(path); got != want {
			t.Errorf("IsRoot(%q) = %v", path, got)
		}
	}
}
