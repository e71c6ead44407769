package file_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"godwit/internal/costtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/transfer/place"
)

func writeTree(t *testing.T, root string, paths ...string) {
	t.Helper()
	for _, path := range paths {
		name := filepath.Join(root, path)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		writeFile(t, name, "")
	}
}

func TestCostOfListing(t *testing.T) {
	const files = 400
	root := speedtest.MemoryDir(t)
	for i := range files {
		writeTree(t, root, fmt.Sprintf("a/b/%d/f%d", i/10, i))
	}
	objects := openObjects(t, root)
	before := costtest.Allocated()
	listed := 0
	for _, err := range objects.List(t.Context(), backend.At(place.FileURL(root)+"/"), backend.ListOptions{Recursive: true}) {
		if err == nil {
			listed++
		}
	}
	costtest.Allocated().Since(before).Check(t, files, costtest.Allocations{Count: 15, Bytes: 1200})
	if listed != files {
		t.Errorf("%d files are listed, want %d", listed, files)
	}
}

func TestListingStaysInItsRoot(t *testing.T) {
	root := t.TempDir()
	outside := t.TempDir()
	writeTree(t, root, "a", "swapped/file")
	writeTree(t, outside, "secret")
	objects := openObjects(t, root)
	swapped := filepath.Join(root, "swapped")
	for _, top := range []string{root, swapped, outside} {
		failed := false
		for entry, err := range objects.List(t.Context(), backend.At(place.FileURL(top)+"/"), backend.ListOptions{Recursive: true}) {
			switch {
			case err != nil:
				failed = true
			case entry.Path == "a":
				if err := os.RemoveAll(swapped); err != nil {
					t.Fatal(err)
				}
				link(t, outside, swapped)
			default:
				t.Errorf("the listing of %s has %s", top, entry.Path)
			}
		}
		if !failed {
			t.Errorf("the listing of %s has no error", top)
		}
	}
}
