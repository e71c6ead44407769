package file

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
)

// On a file system without preallocation, such as tmpfs, a later part leaves a gap before it.
func TestPartsInReverseOrderKeepAllocatedZeros(t *testing.T) {
	o, err := New(Config{})
	must(t, err)
	folder := speedtest.MemoryDir(t)
	at := storagetest.At(filepath.Join(folder, "file"))
	up, err := o.Begin(t.Context(), at, backend.BeginOptions{Token: "tok", Size: 2 * preferredPart})
	must(t, err)
	for _, number := range []int{2, 1} {
		w, err := o.OpenPart(t.Context(), up, number, int64(number-1)*preferredPart, preferredPart)
		must(t, err)
		_, err = w.ReadFrom(bytes.NewReader(make([]byte, preferredPart)))
		must(t, err)
		_, err = w.Commit(t.Context())
		must(t, err)
	}
	info, err := os.Stat(filepath.Join(folder, up.ID))
	must(t, err)
	if hasHoles(info) {
		t.Error("the partial file has holes")
	}
}

// A file that is open only for reading rejects hole punching, as some file systems always do.
func TestZerosWithoutHolePunching(t *testing.T) {
	f, err := os.Create(filepath.Join(speedtest.MemoryDir(t), "partial"))
	must(t, err)
	defer f.Close()
	if !growsByHoles(f) {
		t.Fatal("the file system is said to have no holes")
	}
	_, err = f.WriteAt([]byte{1}, 3*holeSize-1)
	must(t, err)
	reader, err := os.Open(f.Name())
	must(t, err)
	defer reader.Close()
	if !makeZero(reader, make([]byte, 2*holeSize), 0) {
		t.Error("a range that was never written needs a write")
	}
	if makeZero(reader, make([]byte, 2*holeSize), holeSize) {
		t.Error("a range with earlier data counts as zeros")
	}
}
