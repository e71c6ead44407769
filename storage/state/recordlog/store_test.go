package recordlog_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"godwit/storage"
	"godwit/storage/state/recordlog"
	"godwit/storage/storagetest"
)

func TestRecords(t *testing.T) {
	storagetest.Records(t, func(t *testing.T) storage.RecordStore { return openRecords(t, t.TempDir()) })
}

func openRecords(t testing.TB, root string) *recordlog.Log {
	t.Helper()
	records, err := recordlog.Open(root)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := records.Close(); err != nil {
			t.Error(err)
		}
	})
	return records
}

// If the store's folder was removed, its keys must not be reported as merely missing.
func TestRemovedFolderIsNoMissingRecord(t *testing.T) {
	root := filepath.Join(t.TempDir(), "state")
	store, err := recordlog.Open(root)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	version, err := store.Create(t.Context(), "a", []byte("1"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(root); err != nil {
		t.Fatal(err)
	}
	if _, err := store.Get(t.Context(), "a"); storage.KindOf(err) != storage.ErrGone {
		t.Errorf("get: %v", err)
	}
	if _, err := store.CompareAndSwap(t.Context(), "a", []byte("2"), version); storage.KindOf(err) != storage.ErrGone {
		t.Errorf("swap: %v", err)
	}
}

func TestRelativeRoot(t *testing.T) {
	if _, err := recordlog.Open("relative"); !errors.Is(err, storage.ErrInvalid) {
		t.Errorf("got %v", err)
	}
}

// Every operation closes the files that it opens, even if it fails.
func TestNoOpenFilesRemain(t *testing.T) {
	records := openRecords(t, t.TempDir())
	round := func() {
		version, err := records.Create(t.Context(), "k", nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := records.Create(t.Context(), "k", nil); err == nil {
			t.Fatal("created twice")
		}
		if err := records.Delete(t.Context(), "k", version); err != nil {
			t.Fatal(err)
		}
	}
	round()
	before := storagetest.OpenFiles(t)
	for range 20 {
		round()
	}
	if after := storagetest.OpenFiles(t); after > before {
		t.Fatalf("%d open files, before %d", after, before)
	}
}
