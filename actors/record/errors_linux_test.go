package record_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/storagetest"
	"godwit/transfer/errcode"
)

// The error for an unwritable destination gives the reason.
func TestRefusedDestinationsHaveCodesOfTheirOwn(t *testing.T) {
	root := t.TempDir()
	outside := t.TempDir()
	if err := os.Symlink(outside, filepath.Join(root, "link")); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(filepath.Join(outside, "file"), filepath.Join(root, "direct")); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mkfifo(filepath.Join(root, "pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	files, err := file.New(file.Config{Roots: []string{root}})
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]errcode.Code{
		"link/x": errcode.PathDenied, "direct": errcode.PathDenied, "pipe": errcode.PathInvalid, "pipe/x": errcode.PathInvalid,
	} {
		_, err := files.Stat(context.Background(), storagetest.At(filepath.Join(root, name)))
		if got := backend.StoreError(err); got.Code != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
}
