package systemtest

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// storedSpec returns a spec that sends content from the world's stores to an object.
func (w *world) storedSpec(id, source, destination string) request.Spec {
	return w.normalized(request.Spec{
		ID: id, Direction: request.Upload, Source: place.EndAt(source), Destination: place.EndAt(destination), Size: content.UnknownSize, PartSize: 5 << 20, Retries: 3,
	})
}

// newStoredWorld returns a world with files and objects, and a file of size bytes.
func newStoredWorld(t *testing.T, size int) (w *world, file string, content []byte) {
	w = newWorld(t, "s3", 0)
	w.files = newWorld(t, "file", 0).objects
	content = make([]byte, size)
	random := rand.NewChaCha8([32]byte{1})
	_, _ = random.Read(content) // never fails
	file = filepath.Join(t.TempDir(), "page.html")
	if err := os.WriteFile(file, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return w, file, content
}

// TestFileToObjectAndBack sends a file to a bucket, copies the object and fetches the copy. The
// file's content repeats from part to part.
func TestFileToObjectAndBack(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	w, file, content := newStoredWorld(t, 6<<20)
	copy(content[5<<20:], content[:1<<20])
	if err := os.WriteFile(file, content, 0o600); err != nil {
		t.Fatal(err)
	}
	sys := w.node(nil)
	back := filepath.Join(t.TempDir(), "back")
	for _, hop := range [][3]string{
		{"up", "file://" + file, "s3://results/a?b.html"}, {"copy", "s3://results/a?b.html", "s3://results/copy"}, {"down", "s3://results/copy", "file://" + back},
	} {
		spec := w.storedSpec(hop[0], hop[1], "s3://results/x")
		spec.Destination.Place = place.Of(hop[2])
		if _, _, err := sys.Create(t.Context(), w.normalized(spec), true); err != nil {
			t.Fatal(err)
		}
		if last := w.await(sys, hop[0]); last.State.Phase != transfer.PhaseCompleted || last.State.Gen.Number != 1 {
			t.Fatalf("transfer %s is %s in generation %d with error %v, want COMPLETED in generation 1",
				hop[0], last.State.Phase, last.State.Gen.Number, last.State.Err)
		}
	}
	if got, err := os.ReadFile(back); err != nil || !bytes.Equal(got, content) {
		t.Errorf("%d bytes came back, %v", len(got), err)
	}
	if got, _, err := storagetest.Open(t.Context(), w.objects, "results/copy", 0); err != nil {
		t.Error(err)
	} else if info, _ := w.objects.Stat(t.Context(), storagetest.At("results/copy")); got.Close() != nil || info.Metadata.ContentType != "text/html; charset=utf-8" {
		t.Errorf("the copy is of type %q", info.Metadata.ContentType)
	}
}

// TestFileChangesOnItsWay writes to a file that is open for sending. The complete new content
// arrives.
func TestFileChangesOnItsWay(t *testing.T) {
	t.Parallel()
	w, file, content := newStoredWorld(t, 6<<20)
	w.fake.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op == "CreateMultipartUpload" && c.N == 1 {
			faulttest.Hit(t)
			slices.Reverse(content)
			if err := errors.Join(os.WriteFile(file, content, 0o600), os.Chtimes(file, time.Time{}, time.Now().Add(time.Hour))); err != nil {
				t.Error(err)
			}
		}
		return s3test.Fault{}
	})
	sys := w.node(nil)
	if _, _, err := sys.Create(t.Context(), w.storedSpec("a", "file://"+file, "s3://results/a"), true); err != nil {
		t.Fatal(err)
	}
	last := w.await(sys, "a")
	if last.State.Phase != transfer.PhaseCompleted || last.State.Gen.Number != 2 || !bytes.Equal(w.fake.Objects()["results/a"], content) {
		t.Errorf("%s %v in generation %d, or other content", last.State.Phase, last.State.Err, last.State.Gen.Number)
	}
}

// TestStoredSourceRefused checks that the source is looked up before a transfer is created.
func TestStoredSourceRefused(t *testing.T) {
	t.Parallel()
	w, file, _ := newStoredWorld(t, 1)
	sys := w.node(nil)
	for source, code := range map[string]errcode.Code{
		"file://" + file + ".missing":  errcode.SourceMissing,
		"file://" + filepath.Dir(file): errcode.PathInvalid,
		"s3://results/missing":         errcode.SourceMissing,
	} {
		_, _, err := sys.Create(t.Context(), w.storedSpec("a", source, "s3://results/a"), true)
		if e, ok := errors.AsType[*errcode.Error](err); !ok || e.Code != code {
			t.Errorf("%s: %v, want %s", source, err, code)
		}
	}
}
