package filemove

// Package backendtest runs moves, with races and interruptions, on every backend.

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/minio/crc64nvme"

	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func local(t *testing.T, path string) File {
	t.Helper()
	files, err := file.New(file.Config{Roots: []string{"/"}, Buffers: backend.NewBufferPool(8 << 20)})
	must(t, err)
	return File{Backend: files, At: backend.At(place.FileURL(path))}
}

func target(f File) filecopy.Target {
	return filecopy.Target{Backend: f.Backend, At: f.At, CompleteOptions: backend.CompleteOptions{Token: "t"}}
}

// copied writes a file, and describes it as if it had been copied.
func copied(t *testing.T, path, text string) Copied {
	t.Helper()
	must(t, os.WriteFile(path, []byte(text), 0o600))
	f := local(t, path)
	v, err := f.stat(t.Context(), content.Regular)
	must(t, err)
	return Copied{File: f, Version: *v, CRC64: crc64nvme.Checksum([]byte(text)), HasCRC64: true}
}

func setAside(t *testing.T, src Copied) File {
	t.Helper()
	aside := src.sibling(asideName(src.name(), &src.Version))
	must(t, os.Rename(src.At.Path(), aside.At.Path()))
	return aside
}

func expectNames(t *testing.T, dir, want string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	must(t, err)
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	if got := strings.Join(names, " "); got != want {
		t.Errorf("the folder has %q, want %q", got, want)
	}
}

func expectCode(t *testing.T, err error, code errcode.Code) {
	t.Helper()
	if !errcode.Has(err, code) {
		t.Errorf("got %v, want %s", err, code)
	}
}

func TestOnlyLargeStableFileIsNotRead(t *testing.T) {
	dir := t.TempDir()
	removeUnread := func(size int, age time.Duration) error {
		src := copied(t, dir+"/a", strings.Repeat("x", size))
		src.HasCRC64 = false
		src.Version.Seen = src.Version.Changed.Add(age)
		return Remove(t.Context(), src)
	}
	expectCode(t, removeUnread(3, time.Minute), errcode.NotRemoved)
	expectCode(t, removeUnread(alwaysRead+1, 0), errcode.NotRemoved)
	expectNames(t, dir, "a")
	must(t, removeUnread(alwaysRead+1, time.Minute))
	expectNames(t, dir, "")
}

func TestRefusedFileStaysAsideIfItsNameIsTaken(t *testing.T) {
	dir := t.TempDir()
	src := copied(t, dir+"/a", "one")
	src.StaysAside = true
	aside := setAside(t, src)
	copied(t, dir+"/a", "successor")
	expectCode(t, Archive(t.Context(), src, target(local(t, dir+"/a/no folder"))), errcode.NotRemoved)
	expectNames(t, dir, "a "+aside.name())
	src.OnlyAside = true
	must(t, Remove(t.Context(), src))
	expectNames(t, dir, "a")
}

func TestChangedFileReturnsBesideItsSuccessor(t *testing.T) {
	dir := t.TempDir()
	src := copied(t, dir+"/a.csv.gz", "one")
	must(t, os.WriteFile(setAside(t, src).At.Path(), []byte("one more"), 0o600))
	copied(t, dir+"/a.csv.gz", "successor")
	expectCode(t, Remove(t.Context(), src), errcode.SourceChanged)
	expectNames(t, dir, "a.csv.gz a~"+tagOf(&src.Version)+".csv.gz")
}

func TestLinks(t *testing.T) {
	dir := t.TempDir()
	src := copied(t, dir+"/a", "one")
	for _, name := range []string{"b", "c"} {
		must(t, os.Symlink("a", filepath.Join(dir, name)))
	}
	followed := src
	followed.File = local(t, dir+"/b")
	must(t, Remove(t.Context(), followed))

	src.Copy = local(t, dir+"/c")
	expectCode(t, Remove(t.Context(), src), errcode.DestInvalid)
	link := Copied{File: src.Copy, Version: content.Version{Kind: content.Link, ETag: "other"}}
	expectCode(t, Remove(t.Context(), link), errcode.SourceChanged)
	expectNames(t, dir, "a c")
	link.Version.ETag = "a"
	must(t, Remove(t.Context(), link))
	expectNames(t, dir, "a")
}

func TestFoldersThatOverlapThroughLinks(t *testing.T) {
	dir := t.TempDir()
	must(t, os.MkdirAll(dir+"/a/b", 0o700))
	must(t, os.Symlink("a/b", dir+"/link"))
	for _, pair := range [][2]string{{"a/b/", "link/"}, {"a/", "link/"}, {"link/", "a/"}, {"a/", "link/new/"}} {
		root := local(t, dir+"/")
		expectCode(t, new(Probe).CheckApart(t.Context(), root.below(pair[0]), target(root.below(pair[1]))), errcode.DestInvalid)
	}
}

func TestResumeNeedsTheCopy(t *testing.T) {
	dir := t.TempDir()
	src := copied(t, dir+"/a", "one")
	src.Copy = copied(t, dir+"/copy", "two").File
	setAside(t, src)
	if err := Resume(t.Context(), src); !errors.Is(err, ErrCopyLost) {
		t.Errorf("got %v", err)
	}
	expectNames(t, dir, "a copy")
	copied(t, dir+"/copy", "one")
	setAside(t, src)
	must(t, Resume(t.Context(), src))
	expectNames(t, dir, "copy")
}

func TestMoveDoesNotEndWithoutItsDisks(t *testing.T) {
	for _, code := range []errcode.Code{errcode.SourceUnmounted, errcode.DestUnmounted} {
		dir := t.TempDir()
		src := copied(t, dir+"/a", "one")
		src.Copy = copied(t, dir+"/copy", "one").File
		end := &src.File
		if code == errcode.DestUnmounted {
			end = &src.Copy
		}
		end.At.Disk = backend.Disk{Disk: request.Disk{MountPoint: dir}, Code: code}
		var err error
		end.Backend, err = end.Backend.(*file.Backend).Bind(end.At, backend.Guard{})
		must(t, err)
		expectCode(t, Resume(t.Context(), src), code)
		expectNames(t, dir, "a copy")
	}
}

// intercepted is a backend in whose place a portal responds.
type intercepted struct {
	backend.Backend
	err error
}

func (b intercepted) Stat(context.Context, backend.Location) (backend.Info, error) {
	return backend.Info{}, b.err
}

func TestPortalIsNoRefusalOfAMove(t *testing.T) {
	for _, err := range []*errcode.Error{{Code: errcode.TLSVerify}, {Code: errcode.Status, Status: 511}, {Code: errcode.DNS}} {
		dir := t.TempDir()
		src := copied(t, dir+"/a", "one")
		src.Copy = copied(t, dir+"/copy", "one").File
		src.Copy.Backend = intercepted{src.Copy.Backend, err}
		expectCode(t, Resume(t.Context(), src), err.Code)
		expectNames(t, dir, "a copy")
	}
}

func TestDamagedCopyStaysIfItsSourceIsGone(t *testing.T) {
	dir := t.TempDir()
	src := copied(t, dir+"/a", "one")
	damaged := copied(t, dir+"/copy", "onx")
	src.Copy = damaged.File
	must(t, os.Remove(dir+"/a"))
	expectCode(t, src.discardDamaged(t.Context(), &damaged.Version), errcode.DestExists)
	expectNames(t, dir, "copy")
}

func TestArchiveOnAnotherFileSystem(t *testing.T) {
	archive, err := os.MkdirTemp("/dev/shm", "archive") //nolint:usetesting // it must be another file system
	if err != nil {
		t.Skip(err)
	}
	defer os.RemoveAll(archive)
	dir := t.TempDir()
	for name, text := range map[string]string{"empty": "", "large": strings.Repeat("godwit", 200_000)} {
		src := copied(t, dir+"/a", text)
		must(t, Archive(t.Context(), src, target(local(t, archive+"/new/"+name))))
		got, err := os.ReadFile(archive + "/new/" + name)
		if err != nil || !bytes.Equal(got, []byte(text)) {
			t.Errorf("%s: %d bytes, %v", name, len(got), err)
		}
	}
	expectNames(t, dir, "")
	expectNames(t, archive+"/new", "empty large")
}

func FuzzNames(f *testing.F) {
	for _, name := range []string{"a.csv", ".a", "a\nb", "\xff", "...godwit-0123abcd.moving", strings.Repeat("é", 127)} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		isName := func(s string) bool { return s != "" && s != "." && s != ".." && !strings.Contains(s, "/") }
		if !isName(name) {
			return
		}
		if original, ok := Original(name); ok && !isName(original) {
			t.Errorf("%q would be restored as %q", name, original)
		}
		if got, _ := Original("dir/" + asideName(name, &content.Version{})); got != "dir/"+name {
			t.Errorf("%q would be restored as %q", name, got)
		}
		if other := candidate(name, "0123abcd", 2); len(other) > maxName || (utf8.ValidString(name) && !utf8.ValidString(other)) {
			t.Errorf("%q would be kept as %q", name, other)
		}
	})
}

func TestRestoreFindsAFileUnderALaterSpareName(t *testing.T) {
	dir := t.TempDir()
	src := copied(t, dir+"/f", "text")
	aside := setAside(t, src)
	want := candidate("f", tagOf(&src.Version), 2)
	must(t, os.Rename(aside.At.Path(), filepath.Join(dir, want)))
	if name, err := Restore(t.Context(), aside); name != want || err != nil {
		t.Errorf("got %q, %v, want %q", name, err, want)
	}
	must(t, os.Rename(filepath.Join(dir, want), dir+"/other"))
	if name, err := Restore(t.Context(), aside); name != "" || err != nil {
		t.Errorf("got %q, %v for a file that is gone", name, err)
	}
}
