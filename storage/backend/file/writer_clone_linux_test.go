package file

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"

	"godwit/storage/backend"
	"godwit/storage/storagetest"
)

// The parts are cloned if TMPDIR is on XFS or Btrfs. Elsewhere, and at an offset within a block, they are written.
func TestClonedPartsHaveTheSourceContent(t *testing.T) {
	o, err := New(Config{})
	must(t, err)
	folder := t.TempDir()
	want := bytes.Repeat([]byte("0123456789"), preferredPart/4+1)
	must(t, os.WriteFile(filepath.Join(folder, "source"), want, 0o600))
	source, err := os.Open(filepath.Join(folder, "source"))
	must(t, err)
	defer source.Close()
	probe, err := os.Create(filepath.Join(folder, "probe"))
	must(t, err)
	defer probe.Close()
	canClone := cloneRange(probe, source, 0, preferredPart)

	size := int64(len(want))
	up, err := o.Begin(t.Context(), storagetest.At(filepath.Join(folder, "copy")), backend.BeginOptions{Token: "tok", Size: size})
	must(t, err)
	for i, part := range []struct {
		offset, end int64
		aligned     bool
	}{{0, preferredPart, true}, {preferredPart, preferredPart + 1, false}, {preferredPart + 1, 2 * preferredPart, false}, {2 * preferredPart, size, true}} {
		w, err := o.OpenPart(t.Context(), up, i+1, part.offset, part.end-part.offset)
		must(t, err)
		w.(backend.CloningSink).Clone(source)
		if got, want := w.(*partWriter).cloned, canClone && part.aligned; got != want {
			t.Errorf("part %d: cloned is %t, want %t", i+1, got, want)
		}
		_, err = w.ReadFrom(io.NewSectionReader(source, part.offset, size))
		must(t, err)
		_, err = w.Commit(t.Context())
		must(t, err)
	}
	if got, err := os.ReadFile(filepath.Join(folder, up.ID)); !bytes.Equal(got, want) {
		t.Errorf("the copy differs: %d bytes, %v", len(got), err)
	}
}
