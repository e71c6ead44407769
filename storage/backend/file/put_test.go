package file

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
)

// A Put is confirmed only when the folder is synced, so that a power loss cannot undo it.
func TestConfirmedPutIsDurable(t *testing.T) {
	o, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	broken := errors.New("broken")
	var syncErr error
	o.syncs.sync = func(string) error { return syncErr }
	content := []byte("the content")
	name := filepath.Join(t.TempDir(), "file")
	opts := backend.CompleteOptions{Token: "tok", Size: int64(len(content)), CRC64: crc64nvme.Checksum(content)}

	syncErr = broken
	for _, again := range [][]byte{content, nil} {
		if _, err := o.Put(t.Context(), storagetest.At(name), again, opts); !errors.Is(err, broken) || storage.KindOf(err) != storage.ErrUnknown {
			t.Errorf("not synced: %v", err)
		}
	}
	syncErr = nil
	if _, err := o.Put(t.Context(), storagetest.At(name), nil, opts); err != nil {
		t.Error(err)
	}
}

// If the system has no rename that refuses to replace, a crash may leave the file under both its
// partial and its final name.
func TestConfirmedPutLeavesOneName(t *testing.T) {
	o, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	content := []byte("the content")
	folder := t.TempDir()
	name := filepath.Join(folder, "file")
	opts := backend.CompleteOptions{Token: "tok", Size: int64(len(content)), CRC64: crc64nvme.Checksum(content)}
	if _, err := o.Put(t.Context(), storagetest.At(name), content, opts); err != nil {
		t.Fatal(err)
	}
	for _, again := range [][]byte{content, nil} {
		if err := os.Link(name, filepath.Join(folder, partialName("file", "tok"))); err != nil {
			t.Fatal(err)
		}
		if _, err := o.Put(t.Context(), storagetest.At(name), again, opts); err != nil {
			t.Fatal(err)
		}
		if entries, err := os.ReadDir(folder); err != nil || len(entries) != 1 {
			t.Fatalf("in the folder: %v, %v", entries, err)
		}
	}
}

// Files that arrive during a sync share the next sync. No file is renamed before it is synced, and
// the failure of one file does not affect the others.
func TestPutsShareSyncs(t *testing.T) {
	folder := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		o, err := New(Config{})
		if err != nil {
			t.Fatal(err)
		}
		broken := errors.New("broken")
		proceed := make(chan struct{})
		folderSyncs := 0
		o.syncs.sync = func(string) error { folderSyncs++; return nil }
		o.syncs.syncFile = func(f *os.File) error {
			<-proceed
			if filepath.Base(f.Name()) == partialName("bad", "tok") {
				return broken
			}
			return nil
		}
		content := []byte("the content")
		opts := backend.CompleteOptions{Token: "tok", Size: int64(len(content)), CRC64: crc64nvme.Checksum(content)}
		var puts sync.WaitGroup
		for _, name := range []string{"a", "b", "bad", "c"} {
			puts.Go(func() {
				_, err := o.Put(t.Context(), storagetest.At(filepath.Join(folder, name)), content, opts)
				if (name == "bad" && (!errors.Is(err, broken) || storage.KindOf(err) != storage.ErrUnavailable)) || (name != "bad" && err != nil) {
					t.Errorf("Put of %q: error %v; "+
						`want an error of the kind %q that wraps %q for the file "bad", and nil for the others`,
						name, err, storage.ErrUnavailable, broken)
				}
			})
			synctest.Wait()
			if _, err := os.Stat(filepath.Join(folder, name)); err == nil {
				t.Errorf("%s has its name before it is synced", name)
			}
		}
		close(proceed)
		puts.Wait()
		if folderSyncs != 2 {
			t.Errorf("the folder was synced %d times, want 2", folderSyncs)
		}
	})
	if names, err := fs.Glob(os.DirFS(folder), "*"); err != nil || !slices.Equal(names, []string{"a", "b", "c"}) {
		t.Errorf("in the folder: %v, %v", names, err)
	}
}

// A program that watches a folder may take a file before Put has returned.
func TestPutOfAFileThatIsTakenAtOnce(t *testing.T) {
	o, err := New(Config{})
	must(t, err)
	name := filepath.Join(t.TempDir(), "file")
	o.syncs.volumeOf = func(fs.FileInfo) volume { return 1 }
	o.syncs.sync = func(string) error { return os.Remove(name) }
	content := []byte("the content")
	opts := backend.CompleteOptions{Token: "tok", Size: int64(len(content)), CRC64: crc64nvme.Checksum(content)}
	if info, err := o.Put(t.Context(), storagetest.At(name), content, opts); err != nil || info.Size != opts.Size {
		t.Errorf("Put = %+v, %v", info, err)
	}
}

// Without extended attributes, an equal file must not pass for the result of a first attempt.
func TestFirstPutFindsAnEqualFile(t *testing.T) {
	o, err := New(Config{})
	must(t, err)
	o.noXattr = true
	content := []byte("the content")
	name := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(name, content, 0o600))
	opts := backend.CompleteOptions{Token: "tok", Size: int64(len(content)), CRC64: crc64nvme.Checksum(content), TrustServer: true}
	if _, err := o.Put(t.Context(), storagetest.At(name), content, opts); !errors.Is(err, storage.ErrExists) {
		t.Errorf("got %v, want ErrExists", err)
	}
}
