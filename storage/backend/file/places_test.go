//go:build unix

package file_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/storagetest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// put builds a whole object of one part.
func put(t *testing.T, objects backend.PartWriter, name, content string, opts backend.CompleteOptions) error {
	t.Helper()
	up, err := objects.Begin(t.Context(), storagetest.At(name), backend.BeginOptions{Token: "token", Size: int64(len(content))})
	if err != nil {
		return err
	}
	defer func() {
		if err := objects.Abort(t.Context(), up); err != nil {
			t.Error(err)
		}
	}()
	w, err := objects.OpenPart(t.Context(), up, 1, 0, int64(len(content)))
	if err != nil {
		return err
	}
	defer w.Discard()
	if _, err := w.ReadFrom(strings.NewReader(content)); err != nil {
		return err
	}
	part, err := w.Commit(t.Context())
	if err != nil {
		return err
	}
	opts.Token = "token"
	opts.Size = part.Size
	opts.CRC64 = crc64nvme.Checksum([]byte(content))
	_, err = objects.Complete(t.Context(), up, []backend.Part{part}, opts)
	return err
}

func TestRefusalNamesALinkOnlyIfThereIsOne(t *testing.T) {
	root := t.TempDir()
	outside := t.TempDir()
	link(t, outside, filepath.Join(root, "link"))
	objects := openObjects(t, root)
	for name, want := range map[string]string{
		outside + "/a":   outside + "/a is outside the allowed folders",
		root + "/link/a": "symlink in " + root + "/link/a points outside the allowed folders; use the real path",
	} {
		err := put(t, objects, name, "content", backend.CompleteOptions{})
		if got := backend.AsError(err); got.Code != errcode.PathDenied || got.Message != want {
			t.Errorf("got %v, want path.denied with the message %q", err, want)
		}
	}
}

// Neither paths nor links lead out of a root.
func TestNothingEscapesFromARoot(t *testing.T) {
	root := t.TempDir()
	outside := t.TempDir()
	secret := filepath.Join(outside, "secret")
	writeFile(t, secret, "secret")
	link(t, outside, filepath.Join(root, "absolute"))
	rel, err := filepath.Rel(root, outside)
	if err != nil {
		t.Fatal(err)
	}
	link(t, rel, filepath.Join(root, "relative"))
	link(t, secret, filepath.Join(root, "file"))
	objects := openObjects(t, root)

	for _, name := range []string{
		secret, filepath.Join(outside, "new"), root + "x/new",
		filepath.Join(root, "absolute/secret"), filepath.Join(root, "absolute/new"),
		filepath.Join(root, "relative/new"), filepath.Join(root, "absolute/deeper/new"),
		filepath.Join(root, "file"),
	} {
		for _, replace := range []bool{false, true} {
			err := put(t, objects, name, "escaped", backend.CompleteOptions{Replace: replace})
			if !errors.Is(err, storage.ErrInvalid) {
				t.Errorf("put %s: %v", name, err)
			}
		}
		if _, _, err := storagetest.Open(t.Context(), objects, name, 0); !errors.Is(err, storage.ErrInvalid) {
			t.Errorf("open %s: %v", name, err)
		}
	}
	if got := readFile(t, secret); got != "secret" {
		t.Errorf("the file outside now holds %q", got)
	}
	if entries, err := os.ReadDir(outside); err != nil || len(entries) != 1 {
		t.Errorf("outside: %v, %v", entries, err)
	}
	if left := leftovers(t, root); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

// Links within a root are followed, whether they are relative or absolute, and also if the root
// itself is a link.
func TestLinksInsideARoot(t *testing.T) {
	folder := t.TempDir()
	root := filepath.Join(t.TempDir(), "root")
	link(t, folder, root)
	if err := errors.Join(os.Mkdir(filepath.Join(root, "real"), 0o755), os.Mkdir(filepath.Join(root, "links"), 0o755)); err != nil {
		t.Fatal(err)
	}
	objects := openObjects(t, root)
	for name, target := range map[string]string{"relative": "../real", "absolute": root + "/real", "resolved": folder + "/real"} {
		toFolder := filepath.Join(root, "links", name)
		toFile := filepath.Join(root, "links", name+".txt")
		link(t, target, toFolder)
		if err := put(t, objects, filepath.Join(toFolder, name, "file"), name, backend.CompleteOptions{}); err != nil {
			t.Fatal(err)
		}
		if got := readFile(t, filepath.Join(root, "real", name, "file")); got != name {
			t.Errorf("%s: read %q", name, got)
		}
		link(t, target+"/"+name+"/file", toFile)
		if info, err := objects.Stat(t.Context(), storagetest.At(toFile)); err != nil || info.Size != int64(len(name)) {
			t.Errorf("%s link to a file: %+v, %v", name, info, err)
		}
	}
}

// Without roots all links are followed.
func TestUnconfinedFollowsLinksToFolders(t *testing.T) {
	folder := t.TempDir()
	far := t.TempDir()
	link(t, far, filepath.Join(folder, "far"))
	if err := put(t, openObjects(t), filepath.Join(folder, "far/new/file"), "x", backend.CompleteOptions{}); err != nil {
		t.Fatal(err)
	}
	if got := readFile(t, filepath.Join(far, "new/file")); got != "x" {
		t.Fatalf("read %q", got)
	}
}

// Destinations that are not regular files are neither written to nor replaced, even if they appear
// during the upload.
func TestDestinationsThatAreNoFiles(t *testing.T) {
	for kind, make := range map[string]func(path string) error{
		"folder": func(path string) error { return os.Mkdir(path, 0o755) },
		"pipe":   func(path string) error { return syscall.Mkfifo(path, 0o600) },
		"link":   func(path string) error { return os.Symlink("/dev/null", path) },
	} {
		t.Run(kind, func(t *testing.T) {
			name := filepath.Join(t.TempDir(), "there")
			objects := openObjects(t)
			up, err := objects.Begin(t.Context(), storagetest.At(name), backend.BeginOptions{Token: "t", Size: 0})
			if err != nil {
				t.Fatal(err)
			}
			if err := make(name); err != nil {
				t.Fatal(err)
			}
			before, err := os.Lstat(name)
			if err != nil {
				t.Fatal(err)
			}
			for replace, want := range map[bool]storage.Kind{false: storage.ErrExists, true: storage.ErrInvalid} {
				_, err := objects.Complete(t.Context(), up, nil, backend.CompleteOptions{Token: "t", Replace: replace})
				if !errors.Is(err, want) {
					t.Errorf("replace %v: %v", replace, err)
				}
			}
			if err := put(t, objects, name, "x", backend.CompleteOptions{}); !errors.Is(err, storage.ErrInvalid) {
				t.Errorf("begin: %v", err)
			}
			if after, err := os.Lstat(name); err != nil || after.Mode() != before.Mode() || !os.SameFile(before, after) {
				t.Errorf("it was %v and is %v, %v", before, after, err)
			}
		})
	}
}

// A path below something that is no folder is an error, and opening it does not block.
func TestBelowWhatIsNoFolder(t *testing.T) {
	folder := t.TempDir()
	writeFile(t, filepath.Join(folder, "file"), "x")
	link(t, "file", filepath.Join(folder, "link"))
	if err := syscall.Mkfifo(filepath.Join(folder, "pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	for way, objects := range map[string]*file.Backend{"confined": openObjects(t, folder), "anywhere": openObjects(t)} {
		for _, name := range []string{"file/x", "file/deeper/x", "link/x", "pipe/x", "pipe/deeper/x"} {
			t.Run(way+"/"+name, func(t *testing.T) {
				name := filepath.Join(folder, name)
				if err := put(t, objects, name, "x", backend.CompleteOptions{Replace: true}); !errors.Is(err, storage.ErrNotFolder) {
					t.Errorf("put: %v", err)
				}
				if _, err := objects.Stat(t.Context(), storagetest.At(name)); !errors.Is(err, storage.ErrNotFolder) {
					t.Errorf("stat: %v", err)
				}
				if err := objects.Abort(t.Context(), backend.Upload{Name: name, ID: ".x.token.godwit-part"}); err != nil {
					t.Errorf("abort: %v", err)
				}
			})
		}
	}
	if left := leftovers(t, folder); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

func TestModesAndTimes(t *testing.T) {
	old := syscall.Umask(0o027)
	defer syscall.Umask(old)
	folder := t.TempDir()
	name := filepath.Join(folder, "new/file")
	objects := openObjects(t)
	up, err := objects.Begin(t.Context(), storagetest.At(name), backend.BeginOptions{Token: "t", Size: 0})
	if err != nil {
		t.Fatal(err)
	}
	if mode := modeOf(t, filepath.Join(folder, "new", up.ID)); mode != 0o600 {
		t.Errorf("the partial file has mode %o", mode)
	}
	then := time.Date(2020, 1, 2, 3, 4, 5, 0, time.UTC)
	info, err := objects.Complete(t.Context(), up, nil, backend.CompleteOptions{Token: "t", Metadata: content.Metadata{ModTime: then}})
	if err != nil || !info.ModTime.Equal(then) {
		t.Fatalf("Complete = %+v, %v; want the modification time %v and no error", info, err, then)
	}
	if mode := modeOf(t, name); mode != 0o640 {
		t.Errorf("the file has mode %o", mode)
	}
	if mode := modeOf(t, filepath.Dir(name)); mode != 0o750 {
		t.Errorf("the folder has mode %o", mode)
	}
}

// Results are never writable for everybody, whatever the umask is, and a new file has no
// permissions that the replaced one did not have.
func TestModesAreNotWidened(t *testing.T) {
	for _, c := range []struct {
		umask         int
		old           os.FileMode // of the file that is replaced, 0 for none
		while, result os.FileMode
		folder        os.FileMode
	}{
		{0, 0, 0o600, 0o664, 0o775},
		{0o022, 0, 0o600, 0o644, 0o755},
		{0o077, 0, 0o600, 0o600, 0o700},
		{0, 0o600, 0o600, 0o600, 0o775},
		{0o022, 0o640, 0o600, 0o640, 0o755},
		{0o022, 0o444, 0o600, 0o644, 0o755},
		{0o022, 0o777, 0o600, 0o755, 0o755},
		{0o077, 0o666, 0o600, 0o600, 0o700},
	} {
		t.Run(fmt.Sprintf("umask %03o over %03o", c.umask, c.old), func(t *testing.T) {
			defer syscall.Umask(syscall.Umask(c.umask))
			name := filepath.Join(t.TempDir(), "new/file")
			objects := openObjects(t)
			up, err := objects.Begin(t.Context(), storagetest.At(name), backend.BeginOptions{Token: "t", Size: 0})
			if err != nil {
				t.Fatal(err)
			}
			if c.old != 0 {
				writeFile(t, name, "old")
				if err := os.Chmod(name, c.old); err != nil {
					t.Fatal(err)
				}
			}
			while := modeOf(t, filepath.Join(filepath.Dir(name), up.ID))
			if _, err := objects.Complete(t.Context(), up, nil, backend.CompleteOptions{Token: "t", Replace: true}); err != nil {
				t.Fatal(err)
			}
			result := modeOf(t, name)
			folder := modeOf(t, filepath.Dir(name))
			if while != c.while || result != c.result || folder != c.folder {
				t.Errorf("%o while it grew, then %o in a folder of %o; want %o, %o, %o", while, result, folder, c.while, c.result, c.folder)
			}
		})
	}
}

// The longest possible file name still gets a partial file.
func TestLongNames(t *testing.T) {
	folder := t.TempDir()
	for _, base := range []string{strings.Repeat("n", 255), strings.Repeat("ü", 127), strings.Repeat("n", 230)} {
		if err := put(t, openObjects(t), filepath.Join(folder, base), base, backend.CompleteOptions{}); err != nil {
			t.Fatal(err)
		}
		if got := readFile(t, filepath.Join(folder, base)); got != base {
			t.Fatalf("read %q", got)
		}
	}
}

// Every operation closes the files that it opens, even if it fails.
func TestNoOpenFilesRemain(t *testing.T) {
	folder := t.TempDir()
	objects := openObjects(t, folder)
	round := func() {
		name := filepath.Join(folder, "file")
		for _, replace := range []bool{true, false} {
			if err := put(t, objects, name, "content", backend.CompleteOptions{Replace: replace}); err != nil && replace {
				t.Fatal(err)
			}
		}
		for _, bad := range []string{"/elsewhere", filepath.Join(folder, "none"), folder} {
			if _, _, err := storagetest.Open(t.Context(), objects, bad, 0); err == nil {
				t.Fatal("opened ", bad)
			}
		}
		if _, _, err := storagetest.Open(t.Context(), objects, name, 100); err == nil {
			t.Fatal("opened beyond the end")
		}
	}
	round()
	before := storagetest.OpenFiles(t)
	for range 20 {
		round()
	}
	if after := storagetest.OpenFiles(t); after > before {
		t.Fatalf("%d open files, before %d", after, before)
	}
}

func TestConfigIsChecked(t *testing.T) {
	for _, roots := range [][]string{{"relative"}, {"/tmp/../etc"}, {""}} {
		if _, err := file.New(file.Config{Roots: roots}); !errors.Is(err, storage.ErrInvalid) {
			t.Errorf("roots %q: %v", roots, err)
		}
	}
	if _, err := file.New(file.Config{Roots: []string{"/does/not/exist"}}); !errors.Is(err, storage.ErrNotFound) {
		t.Errorf("missing root: %v", err)
	}
}

func link(t *testing.T, target, path string) {
	t.Helper()
	if err := os.Symlink(target, path); err != nil {
		t.Fatal(err)
	}
}

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func modeOf(t *testing.T, path string) os.FileMode {
	t.Helper()
	info, err := os.Lstat(path)
	if err != nil {
		t.Fatal(err)
	}
	return info.Mode().Perm()
}
