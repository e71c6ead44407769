package file

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// TestRenames checks that each rename method succeeds for a free name, and never replaces an
// existing file.
func TestRenames(t *testing.T) {
	for i, rename := range renames {
		path := t.TempDir()
		root, err := os.OpenRoot(path)
		if err != nil {
			t.Fatal(err)
		}
		f, err := newFolder(root)
		if err != nil {
			t.Fatal(err)
		}
		defer f.closeFiles()
		for _, name := range []string{"first", "second"} {
			if err := os.WriteFile(filepath.Join(path, name), []byte(name), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		first := rename(f, "first", "name")
		second := rename(f, "second", "name")
		if isUnsupported(first) {
			continue
		}
		if first != nil || !errors.Is(second, fs.ErrExist) {
			t.Errorf("way %d: %v, then %v", i, first, second)
		}
		if got, err := os.ReadFile(filepath.Join(path, "name")); string(got) != "first" {
			t.Errorf("way %d: %q, %v", i, got, err)
		}
		if left, err := os.ReadDir(path); len(left) != 2 {
			t.Errorf("way %d left %v, %v", i, left, err)
		}
	}
}
