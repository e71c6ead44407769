package file

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"godwit/storage/backend"
	"godwit/storage/storagetest"
)

// Concurrent operations share an open folder as long as its path leads to it, and it is closed
// after the last one.
func TestFoldersAreShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, err := New(Config{})
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(t.TempDir(), "folder")
		open := func() *objectFolder {
			t.Helper()
			p, err := o.open(filepath.Join(path, "file"), true)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = p.Close() })
			return p
		}
		first := open()
		second := open()
		if first.folder != second.folder {
			t.Error("two operations opened one folder twice")
		}
		if err := os.Rename(path, path+".moved"); err != nil {
			t.Fatal(err)
		}
		third := open()
		if third.folder == first.folder {
			t.Error("a folder was used under a path that names another one")
		}
		if _, err := os.Stat(filepath.Join(path)); err != nil {
			t.Errorf("the folder was not made again: %v", err)
		}
		fourth := open()
		if fourth.folder != third.folder {
			t.Error("the new folder is not shared")
		}
		fourth.opened = fourth.opened.Add(-2 * folderMaxAge)
		if open().folder == third.folder {
			t.Error("a folder was trusted for too long")
		}
	})
}

// The last user closes a folder. If an upload is under way in it, it is closed a little later.
func TestFoldersAreClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, err := New(Config{})
		if err != nil {
			t.Fatal(err)
		}
		open := func() *objectFolder {
			p, err := o.open(filepath.Join(t.TempDir(), "file"), false)
			if err != nil {
				t.Fatal(err)
			}
			return p
		}
		isClosed := func(p *objectFolder) bool {
			_, err := p.Lstat(".")
			o.folders.mu.Lock()
			defer o.folders.mu.Unlock()
			return err != nil && o.folders.open[p.path] == nil
		}
		first := open()
		second, err := o.open(filepath.Join(first.path, first.base), false)
		if err != nil {
			t.Fatal(err)
		}
		_ = first.Close()
		if isClosed(second) {
			t.Error("closed under its user")
		}
		_ = second.Close()
		if !isClosed(first) {
			t.Error("still open after its last use")
		}
		begun := open()
		completed := open()
		for _, p := range []*objectFolder{begun, completed} {
			p.uploadBegun("upload")
		}
		completed.uploadEnded("upload")
		_ = begun.Close()
		_ = completed.Close()
		if isClosed(begun) || !isClosed(completed) {
			t.Error("only the folder of an upload under way is kept open")
		}
		time.Sleep(2 * folderIdleTimeout)
		if !isClosed(begun) {
			t.Error("still open long after its last use")
		}
	})
}

// Small files that follow each other open their folder once. Only the last folder is kept, and not for long.
func TestFolderStaysOpenForTheNextPut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, err := New(Config{})
		must(t, err)
		top := t.TempDir()
		put := func(dir, base string) *folder {
			at := storagetest.At(filepath.Join(top, dir, base))
			_, err := o.Put(t.Context(), at, []byte("x"), backend.CompleteOptions{Token: "tok", Size: 1})
			must(t, err)
			return o.folders.lastPut
		}
		isClosed := func(f *folder) bool {
			o.folders.mu.Lock()
			defer o.folders.mu.Unlock()
			return f.closed
		}
		first := put("a", "1")
		if put("a", "2") != first {
			t.Error("the folder was opened twice")
		}
		last := put("b", "1")
		if !isClosed(first) {
			t.Error("an earlier folder is still open")
		}
		time.Sleep(2 * folderIdleTimeout)
		if !isClosed(last) {
			t.Error("still open long after its last use")
		}
	})
}
