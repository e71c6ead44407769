package file

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/minio/crc64nvme"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
)

// finished writes an object up to the call of Complete.
func finished(t *testing.T, o *Backend, name, content string) (backend.Upload, []backend.Part, backend.CompleteOptions) {
	t.Helper()
	up, err := o.Begin(t.Context(), storagetest.At(name), backend.BeginOptions{Token: "tok", Size: backend.UnknownSize})
	if err != nil {
		t.Fatal(err)
	}
	w, err := o.OpenPart(t.Context(), up, 1, 0, int64(len(content)))
	if err != nil {
		t.Fatal(err)
	}
	defer w.Discard()
	if _, err := w.ReadFrom(strings.NewReader(content)); err != nil {
		t.Fatal(err)
	}
	part, err := w.Commit(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return up, []backend.Part{part}, backend.CompleteOptions{
		Token: "tok", Size: part.Size, CRC64: crc64nvme.Checksum([]byte(content)),
	}
}

// Complete is interrupted after each of its steps, with and without extended attributes. When it
// is repeated the result is the same, and nothing else is left.
func TestCompleteAfterEachStep(t *testing.T) {
	steps := []string{"prepared", "linked", "published"}
	for _, noXattr := range []bool{false, true} {
		for _, replace := range []bool{false, true} {
			for done := range steps {
				t.Run(steps[done], func(t *testing.T) { completeAfter(t, done, replace, noXattr) })
			}
		}
	}
}

func completeAfter(t *testing.T, done int, replace, noXattr bool) {
	folder := t.TempDir()
	name := filepath.Join(folder, "file")
	o, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	o.noXattr = noXattr
	up, parts, opts := finished(t, o, name, "the content")
	opts.Replace = replace
	die(t, o, up, parts, opts, done)

	info, err := o.Complete(t.Context(), up, parts, opts)
	if err != nil || info.Size != opts.Size {
		t.Fatalf("Complete after the crash = %+v, %v; want the size %d and no error", info, err, opts.Size)
	}
	content, err := os.ReadFile(name)
	if err != nil || string(content) != "the content" {
		t.Fatalf("read %q, %v", content, err)
	}
	if entries, err := os.ReadDir(folder); err != nil || len(entries) != 1 {
		t.Fatalf("in the folder: %v, %v", entries, err)
	}
}

// A node is frozen in the middle of a part, and resumes after another node has published the file.
func TestLatePartLeavesNoJournal(t *testing.T) {
	for _, number := range []int{1, 2} {
		folder := t.TempDir()
		o, err := New(Config{})
		if err != nil {
			t.Fatal(err)
		}
		up, parts, opts := finished(t, o, filepath.Join(folder, "file"), "the content")
		late, err := o.OpenPart(t.Context(), up, number, 0, opts.Size)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := late.ReadFrom(strings.NewReader("the content")); err != nil {
			t.Fatal(err)
		}
		if _, err := o.Complete(t.Context(), up, parts, opts); err != nil {
			t.Fatal(err)
		}
		if _, err := late.Commit(t.Context()); !errors.Is(err, backend.ErrNoUpload) {
			t.Errorf("Commit of part %d after Complete = %v, want ErrNoUpload", number, err)
		}
		late.Discard()
		if entries, err := os.ReadDir(folder); err != nil || len(entries) != 1 {
			t.Errorf("after part %d the folder has %v, %v; want only the result", number, entries, err)
		}
	}
}

func TestPartIsLostIfItsCloseFails(t *testing.T) {
	o, err := New(Config{})
	must(t, err)
	up, err := o.Begin(t.Context(), storagetest.At(filepath.Join(t.TempDir(), "file")), backend.BeginOptions{Token: "tok", Size: backend.UnknownSize})
	must(t, err)
	w, err := o.OpenPart(t.Context(), up, 1, 0, 100)
	must(t, err)
	defer w.Discard()
	_, err = w.ReadFrom(strings.NewReader("the content"))
	must(t, errors.Join(err, w.Flush(), w.(*partWriter).file.Close())) // the next close fails
	for range 2 {
		if _, err := w.Commit(t.Context()); !errors.Is(err, backend.ErrPartLost) {
			t.Errorf("Commit = %v, want ErrPartLost", err)
		}
	}
	if left, err := o.ListParts(t.Context(), up); err != nil || len(left) > 0 {
		t.Errorf("ListParts = %v, %v; want no part", left, err)
	}
}

// die executes the first steps of Complete.
func die(t *testing.T, o *Backend, up backend.Upload, parts []backend.Part, opts backend.CompleteOptions, done int) {
	t.Helper()
	p, err := o.open(up.Name, false)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	c := &publisher{o: o, objectFolder: p, op: "complete", up: up, opts: opts}
	defer c.close()
	c.file, err = p.openFile(up.ID, os.O_RDWR, 0)
	if err == nil {
		err = c.prepare(parts)
	}
	switch {
	case err != nil:
	case done == 1:
		err = c.Link(up.ID, c.base)
	case done == 2:
		err = c.publish(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
}

// Without extended attributes an object is considered ours if and only if its size and checksum
// match.
func TestOursWithoutAttributes(t *testing.T) {
	for content, want := range map[string]storage.Kind{"the content": "", "The content": backend.ErrNoUpload, "shorter": backend.ErrNoUpload} {
		o, err := New(Config{})
		if err != nil {
			t.Fatal(err)
		}
		o.noXattr = true
		name := filepath.Join(t.TempDir(), "file")
		up, parts, opts := finished(t, o, name, "the content")
		if err := o.Abort(t.Context(), up); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := o.Complete(t.Context(), up, parts, opts); storage.KindOf(err) != want {
			t.Errorf("Complete of an aborted upload whose destination contains %q: error %v, want the kind %q",
				content, err, want)
		}
	}
}

// After a failed sync no part is reliable.
func TestFailedSyncForgetsParts(t *testing.T) {
	o, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	up, parts, opts := finished(t, o, filepath.Join(t.TempDir(), "file"), "the content")
	p, err := o.open(up.Name, false)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if err := o.discardParts(p, "sync", up, errors.New("the disk is dying")); !errors.Is(err, backend.ErrPartLost) {
		t.Fatal(err)
	}
	if left, err := o.ListParts(t.Context(), up); err != nil || len(left) > 0 {
		t.Fatalf("ListParts after a failed sync = %+v, %v; want no parts and no error", left, err)
	}
	if _, err := o.Complete(t.Context(), up, parts, opts); !errors.Is(err, backend.ErrPartLost) {
		t.Fatal(err)
	}
}

// MountAgain changes the partial file at path as if its file system had been mounted again since
// it was written.
func MountAgain(t *testing.T, path string) {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	label, err := getAttr(f, syncedAttr)
	if durable, _, found := strings.Cut(label, " "); err == nil && found {
		err = setAttr(f, syncedAttr, durable+" earlier")
	}
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		t.Fatal(err)
	}
}

// TestDurablePartsAreNotReadAgain checks that durable parts are listed without being read. All
// parts are durable while the file system stays mounted; after a remount, only synced parts are.
// Even durable parts are read before an upload that was begun by another owner is published.
func TestDurablePartsAreNotReadAgain(t *testing.T) {
	speedtest.Linux(t, "extended attributes")
	o, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "file")
	up, err := o.Begin(t.Context(), storagetest.At(name), backend.BeginOptions{Token: "t", Size: 3 * preferredPart})
	if err != nil {
		t.Fatal(err)
	}
	var parts []backend.Part
	write := func(offset int64) {
		w, err := o.OpenPart(t.Context(), up, len(parts)+1, offset, 5)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.ReadFrom(strings.NewReader("12345")); err != nil {
			t.Fatal(err)
		}
		part, err := w.Commit(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		parts = append(parts, part)
	}
	write(0)
	write(5)
	if err := o.Sync(t.Context(), up); err != nil {
		t.Fatal(err)
	}
	write(10)
	if err := os.WriteFile(filepath.Join(filepath.Dir(name), up.ID), []byte("changed, all of it"), 0o600); err != nil {
		t.Fatal(err)
	}
	if mountOf(os.Stdin) != "" { // else the system does not say
		if listed, err := o.ListParts(t.Context(), up); err != nil || !slices.Equal(listed, parts) {
			t.Errorf("mounted once: %+v, %v", listed, err)
		}
	}
	MountAgain(t, filepath.Join(filepath.Dir(name), up.ID))
	if listed, err := o.ListParts(t.Context(), up); err != nil || !slices.Equal(listed, parts[:2]) {
		t.Errorf("ListParts after a change of the data and a new mount = %+v, %v; want %+v, nil", listed, err, parts[:2])
	}
	partial, err := os.Open(filepath.Join(filepath.Dir(name), up.ID))
	if err != nil {
		t.Fatal(err)
	}
	defer partial.Close()
	if label, err := getAttr(partial, syncedAttr); err == nil && strings.Contains(label, "earlier") {
		t.Errorf("what is written here counts unread on another machine: %q", label)
	}
	opts := backend.CompleteOptions{Token: "t", Size: 10, CRC64: backend.CombineCRC64(parts[0].CRC64, parts[1].CRC64, 5), Check: true}
	if _, err := o.Complete(t.Context(), up, parts[:2], opts); !errors.Is(err, backend.ErrPartLost) {
		t.Error(err)
	}
	if listed, err := o.ListParts(t.Context(), up); err != nil || len(listed) > 0 {
		t.Errorf("they are trusted after that: %+v, %v", listed, err)
	}
	if err := o.Sync(t.Context(), up); err != nil { // as whoever records the failure does
		t.Fatal(err)
	}
	if listed, err := o.ListParts(t.Context(), up); err != nil || slices.Contains(listed, parts[0]) || slices.Contains(listed, parts[1]) {
		t.Errorf("they are trusted after a sync: %+v, %v", listed, err)
	}
}

// TestLostPartsStayLost checks that parts whose bytes were lost in a power loss are not listed,
// even if the file is synced again before they are fetched.
func TestLostPartsStayLost(t *testing.T) {
	o, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "file")
	up, err := o.Begin(t.Context(), storagetest.At(name), backend.BeginOptions{Token: "t", Size: 3 * preferredPart})
	if err != nil {
		t.Fatal(err)
	}
	w, err := o.OpenPart(t.Context(), up, 2, 5, 5)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.ReadFrom(strings.NewReader("12345")); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(filepath.Dir(name), up.ID), make([]byte, 10), 0o600); err != nil {
		t.Fatal(err)
	}
	MountAgain(t, filepath.Join(filepath.Dir(name), up.ID))
	for range 2 {
		if listed, err := o.ListParts(t.Context(), up); err != nil || len(listed) > 0 {
			t.Errorf("ListParts after the data was lost = %+v, %v; want no parts and no error", listed, err)
		}
		if err := o.Sync(t.Context(), up); err != nil {
			t.Fatal(err)
		}
	}
}

// A result that was changed after publishing is not confirmed, even though its token and size
// match.
func TestChangedResultIsNotConfirmed(t *testing.T) {
	o, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "file")
	up, parts, opts := finished(t, o, name, "the content")
	confirm := func(when string, want storage.Kind) {
		t.Helper()
		if _, err := o.Complete(t.Context(), up, parts, opts); storage.KindOf(err) != want {
			t.Errorf("%s: complete: %v", when, err)
		}
		if _, err := o.Put(t.Context(), storagetest.At(name), nil, opts); storage.KindOf(err) != want {
			t.Errorf("%s: put: %v", when, err)
		}
	}
	if _, err := o.Complete(t.Context(), up, parts, opts); err != nil {
		t.Fatal(err)
	}
	confirm("published", "")
	if err := os.WriteFile(name, []byte("The content"), 0o600); err != nil { // it keeps its attributes
		t.Fatal(err)
	}
	confirm("changed", backend.ErrNoUpload)
}
