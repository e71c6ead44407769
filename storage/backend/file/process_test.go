package file_test

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"godwit/storage/backend"
	"godwit/storage/storagetest"
)

func TestMain(m *testing.M) { storagetest.Main(m) }

// TestRole stores parts in another process, until that is killed.
func TestRole(t *testing.T) {
	_, root := storagetest.Role(t)
	storeForever(t, root)
}

const killedPart = 100_000

// storeForever commits one part after the other and prints their numbers.
func storeForever(t *testing.T, root string) {
	objects := openObjects(t)
	up, err := objects.Begin(t.Context(), storagetest.At(filepath.Join(root, "big")), backend.BeginOptions{Token: "t", Size: backend.UnknownSize})
	for n := 1; err == nil; n++ {
		var w backend.PartSink
		w, err = objects.OpenPart(t.Context(), up, n, int64(n-1)*killedPart, killedPart)
		if err != nil {
			break
		}
		if _, err = w.ReadFrom(numbered(n)); err != nil {
			break
		}
		if _, err = w.Commit(t.Context()); err == nil {
			fmt.Printf("ack %d %s\n", n, up.ID)
		}
	}
	t.Fatal(err)
}

// numbered returns the endless content of one part.
func numbered(n int) io.Reader {
	return strings.NewReader(strings.Repeat(fmt.Sprintf("%8d", n), killedPart/8))
}

// A process is killed while it stores parts. Every committed part is found, and another process
// completes the object.
func TestObjectsAfterAKill(t *testing.T) {
	root := t.TempDir()
	var acked int
	var id string
	last := storagetest.KillAfter(t, storagetest.Process("store until killed", root), 20)
	if _, err := fmt.Sscan(last, &acked, &id); err != nil {
		t.Fatal(err)
	}
	objects := openObjects(t)
	up := backend.Upload{Name: filepath.Join(root, "big"), ID: id}
	parts, err := objects.ListParts(t.Context(), up)
	if err != nil || len(parts) < acked {
		t.Fatalf("%d parts of %d committed, %v", len(parts), acked, err)
	}
	opts := backend.CompleteOptions{Token: "t"}
	var want bytes.Buffer
	for i, part := range parts {
		if _, err := io.Copy(&want, numbered(i+1)); err != nil {
			t.Fatal(err)
		}
		opts.Size += part.Size
		opts.CRC64 = backend.CombineCRC64(opts.CRC64, part.CRC64, part.Size)
	}
	if _, err := objects.Complete(t.Context(), up, parts, opts); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(up.Name)
	if err != nil || !bytes.Equal(got, want.Bytes()) {
		t.Fatalf("published %d bytes that differ, %v", len(got), err)
	}
	if left := leftovers(t, root); len(left) > 0 {
		t.Fatalf("left behind: %q", left)
	}
}
