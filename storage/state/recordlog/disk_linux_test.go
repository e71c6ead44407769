package recordlog_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"godwit/storage"
	"godwit/storage/storagetest"
)

// A full disk is reported as ErrFull, and records can still be read.
func TestFullDisk(t *testing.T) {
	records := openRecords(t, filepath.Join(storagetest.SmallDisk(t), "records"))
	var err error
	for i := 0; err == nil && i < 100; i++ {
		_, err = records.Create(t.Context(), "k"+strings.Repeat("x", i), make([]byte, 1<<20))
	}
	if !errors.Is(err, storage.ErrFull) {
		t.Errorf("got %v", err)
	}
	if _, err := records.Get(t.Context(), "k"); err != nil {
		t.Error(err)
	}
}

func TestMakeRoom(t *testing.T) {
	folder := storagetest.SmallDisk(t)
	records := openRecords(t, filepath.Join(folder, "records"))
	filler := filepath.Join(folder, "filler")
	_ = os.WriteFile(filler, make([]byte, 8<<20), 0o600) // fills the disk
	body := bytes.Repeat([]byte("x"), 1<<20)
	records.MakeRoom = func() bool { return false }
	if _, err := records.Create(t.Context(), "k", body); !errors.Is(err, storage.ErrFull) {
		t.Fatalf("without room: got %v", err)
	}
	records.MakeRoom = func() bool { return os.Remove(filler) == nil }
	if _, err := records.Create(t.Context(), "k", body); err != nil {
		t.Fatal(err)
	}
	if got, err := openRecords(t, filepath.Join(folder, "records")).Get(t.Context(), "k"); err != nil || !bytes.Equal(got.Body, body) {
		t.Errorf("got %d bytes and %v", len(got.Body), err)
	}
}
