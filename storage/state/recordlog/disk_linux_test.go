package recordlog_test

import (
	"errors"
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
