package file_test

import (
	"errors"
	"path/filepath"
	"testing"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
)

// A full disk is reported as ErrFull, and no files are left on it.
func TestFullDisk(t *testing.T) {
	disk := storagetest.SmallDisk(t)
	objects := openObjects(t)
	for size, whole := range map[int64]string{64 << 20: "announced", backend.UnknownSize: "unannounced"} {
		t.Run(whole, func(t *testing.T) { fillDisk(t, objects, filepath.Join(disk, whole), size) })
	}
}

func fillDisk(t *testing.T, objects backend.PartWriter, name string, size int64) {
	up, err := objects.Begin(t.Context(), storagetest.At(name), backend.BeginOptions{Token: "t", Size: size})
	if err == nil {
		var w backend.PartSink
		if w, err = objects.OpenPart(t.Context(), up, 1, 0, 64<<20); err != nil {
			t.Fatal(err)
		}
		_, err = w.ReadFrom(zeros{})
		w.Discard()
		if err := objects.Abort(t.Context(), up); err != nil {
			t.Error(err)
		}
	}
	if !errors.Is(err, storage.ErrFull) {
		t.Errorf("got %v", err)
	}
	if left := leftovers(t, filepath.Dir(name)); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}
