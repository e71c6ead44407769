package file

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestSparseWriteReplacesEarlierBytes(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "partial"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	want := bytes.Repeat([]byte{1}, 8*holeSize)
	if _, err := f.Write(want); err != nil {
		t.Fatal(err)
	}
	const offset = 100
	data := make([]byte, 5*holeSize+7)
	data[3*holeSize-1] = 2
	copy(want[offset:], data)
	if err := writeAt(f, data, offset, true); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(f.Name()); !bytes.Equal(got, want) {
		t.Errorf("the file has other content: %v", err)
	}
}
