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
