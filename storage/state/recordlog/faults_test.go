package recordlog

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/disk"
)

func openLog(t testing.TB, root string) *Log {
	t.Helper()
	l, err := Open(root)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func create(t testing.TB, l *Log, key, body string) storage.Version {
	t.Helper()
	version, err := l.Create(t.Context(), key, []byte(body))
	if err != nil {
		t.Fatal(err)
	}
	return version
}

func wantBody(t testing.TB, l *Log, key, body string) {
	t.Helper()
	if rec, err := l.Get(t.Context(), key); err != nil || string(rec.Body) != body {
		t.Errorf("%s holds %q, %v", key, rec.Body, err)
	}
}

// A sync fails once and succeeds from then on. The waiting write has an unknown outcome, and no
// process acknowledges a write in the old file again.
func TestFailedSync(t *testing.T) {
	for _, who := range []string{"the same", "another"} {
		root := t.TempDir()
		l := openLog(t, root)
		other := openLog(t, root)
		before := create(t, l, "before", "1")
		failed := false
		l.sys.sync = func(f *os.File) error {
			if !failed {
				failed = true
				return syscall.EIO
			}
			return disk.SyncData(f)
		}
		if _, err := l.CompareAndSwap(t.Context(), "before", []byte("2"), before); !errors.Is(err, storage.ErrUnknown) {
			t.Fatalf("swap: %v", err)
		}
		writer := l
		if who == "another" {
			writer = other
		}
		create(t, writer, "after", "x")
		if g := writer.view.header.generation; g != 2 {
			t.Errorf("%s acknowledged in generation %d", who, g)
		}
		// The write with the unknown outcome is either stored or not, permanently.
		rec, err := writer.Get(t.Context(), "before")
		if err != nil || (string(rec.Body) != "1" && string(rec.Body) != "2") {
			t.Errorf("before holds %q, %v", rec.Body, err)
		}
		wantBody(t, l, "after", "x")
		wantBody(t, openLog(t, root), "before", string(rec.Body))
	}
}

// All syncs fail: no write is acknowledged, earlier records can be read, and the store recovers
// when syncs succeed again.
func TestNoSyncSucceeds(t *testing.T) {
	l := openLog(t, t.TempDir())
	version := create(t, l, "k", "1")
	l.sys.sync = func(*os.File) error { return syscall.EIO }
	if _, err := l.Create(t.Context(), "new", nil); !errors.Is(err, storage.ErrUnknown) {
		t.Errorf("first: %v", err)
	}
	for range 3 {
		if _, err := l.CompareAndSwap(t.Context(), "k", []byte("2"), version); !errors.Is(err, storage.ErrUnavailable) {
			t.Errorf("swap: %v", err)
		}
		if _, err := l.Get(t.Context(), "new"); !errors.Is(err, storage.ErrUnavailable) {
			t.Errorf("a read relied on what is not synced: %v", err)
		}
		wantBody(t, l, "k", "1")
	}
	l.sys.sync = disk.SyncData
	if _, err := l.CompareAndSwap(t.Context(), "k", []byte("2"), version); err != nil {
		t.Error(err)
	}
	wantBody(t, l, "k", "2")
	wantBody(t, l, "new", "")
}

// The folder cannot be synced after a compaction: the new log may be gone after
// a power loss, so nothing is acknowledged in it.
func TestFailedSyncOfTheFolder(t *testing.T) {
	l := openLog(t, t.TempDir())
	version := create(t, l, "k", "1")
	l.sys.syncDir = func(string) error { return syscall.EIO }
	if err := l.compact(); err != nil {
		t.Fatal(err)
	}
	if _, err := l.CompareAndSwap(t.Context(), "k", []byte("2"), version); !errors.Is(err, storage.ErrUnavailable) {
		t.Errorf("swap: %v", err)
	}
	l.sys.syncDir = disk.SyncDir
	rec, err := l.Get(t.Context(), "k")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := l.CompareAndSwap(t.Context(), "k", []byte("3"), rec.Version); err != nil {
		t.Error(err)
	}
	wantBody(t, l, "k", "3")
}

// Another process has replaced the log, and may have died before it synced the folder. The new log
// must not be used until the folder has been synced.
func TestForeignLogIsBelievedOnceTheFolderIsSynced(t *testing.T) {
	root := t.TempDir()
	l := openLog(t, root)
	other := openLog(t, root)
	version := create(t, l, "k", "1")
	other.sys.syncDir = func(string) error { return syscall.EIO }
	wantBody(t, other, "k", "1")
	if err := l.compact(); err != nil {
		t.Fatal(err)
	}
	if _, err := other.Get(t.Context(), "k"); !errors.Is(err, storage.ErrUnavailable) {
		t.Errorf("get: %v", err)
	}
	if _, err := other.CompareAndSwap(t.Context(), "k", []byte("2"), version); !errors.Is(err, storage.ErrUnavailable) {
		t.Errorf("swap: %v", err)
	}
	other.sys.syncDir = disk.SyncDir
	if _, err := other.CompareAndSwap(t.Context(), "k", []byte("2"), version); err != nil {
		t.Error(err)
	}
	wantBody(t, l, "k", "2")
}

// A reader in the same process does not get a record before it is synced.
func TestReadsWaitForTheSync(t *testing.T) {
	root := t.TempDir()
	l := openLog(t, root)
	other := openLog(t, root)
	syncing := make(chan struct{})
	finish := make(chan struct{})
	var once sync.Once
	l.sys.sync = func(f *os.File) error {
		once.Do(func() {
			close(syncing)
			<-finish
		})
		return disk.SyncData(f)
	}
	var synced bool
	other.sys.sync = func(f *os.File) error {
		synced = true
		return disk.SyncData(f)
	}
	var wg sync.WaitGroup
	wg.Go(func() { create(t, l, "k", "body") })
	<-syncing
	// Another process syncs the log on its own, because the writer may have died.
	wantBody(t, other, "k", "body")
	if !synced {
		t.Error("another process answered with a write that nobody had synced")
	}
	synced = false
	wantBody(t, other, "k", "body")
	if synced {
		t.Error("synced twice")
	}
	close(finish)
	wg.Wait()
	wantBody(t, l, "k", "body")
}

// The disk fills up in the middle of an append with several entries. The complete entries count as
// written, the others do not, and no partial entry is left.
func TestShortAppend(t *testing.T) {
	speedtest.Slow(t)
	bodies := []string{"first", "second", "third"}
	for room := range 3*(entryFixed+1+6) + 1 {
		root := speedtest.MemoryDir(t)
		l := openLog(t, root)
		l.sys.sync = func(*os.File) error { return nil }
		start := l.view.end
		var ops []*op
		for i, body := range bodies {
			ops = append(ops, &op{name: "create", kind: opCreate, key: string(rune('a' + i)), body: []byte(body), done: make(chan struct{})})
		}
		again := &op{name: "create", kind: opCreate, key: "c", done: make(chan struct{})}
		ops = append(ops, again)
		l.sys.writeAt = func(f *os.File, b []byte, off int64) (int, error) {
			n, err := f.WriteAt(b[:min(len(b), room)], off)
			if err == nil && n < len(b) {
				err = syscall.ENOSPC
			}
			return n, err
		}
		l.queue.waiting = ops
		if err := disk.Lock(l.lock); err != nil {
			t.Fatal(err)
		}
		l.runBatch(nil)
		l.sys.writeAt = (*os.File).WriteAt
		end := int64(0)
		for i, o := range ops[:3] {
			end += int64(entryFixed + 1 + len(bodies[i]))
			if whole := end <= int64(room); whole != (o.err == nil) || (!whole && !errors.Is(o.err, storage.ErrFull)) {
				t.Errorf("room %d: %s: %v", room, o.key, o.err)
			}
		}
		if ops[2].err == nil != errors.Is(again.err, storage.ErrExists) {
			t.Errorf("room %d: the second create: %v after %v", room, again.err, ops[2].err)
		}
		if info, err := os.Stat(l.path); err != nil || info.Size() != l.view.end || l.view.end-start > int64(room) {
			t.Errorf("room %d: %v, %v", room, info.Size(), err)
		}
		other := openLog(t, root)
		for i, o := range ops[:3] {
			if o.err == nil {
				wantBody(t, other, o.key, bodies[i])
			} else {
				create(t, other, o.key, bodies[i])
			}
		}
		if l.view.live != liveOf(l) {
			t.Errorf("room %d: %d live bytes", room, l.view.live)
		}
		_ = l.Close()
		_ = other.Close()
	}
}

// liveOf computes the expected value of the view's live counter.
func liveOf(l *Log) (live int64) {
	l.view.keys.ascend("", func(s location) bool {
		live += int64(s.size)
		return true
	})
	return live
}

// Failed appends revert all changes of the index: replaced, deleted and created keys.
func TestFailedAppendChangesNothing(t *testing.T) {
	l := openLog(t, t.TempDir())
	a := create(t, l, "a", "1")
	b := create(t, l, "b", "1")
	live := l.view.live
	l.sys.writeAt = func(*os.File, []byte, int64) (int, error) { return 0, syscall.ENOSPC }
	_, swapped := l.CompareAndSwap(t.Context(), "a", []byte("2"), a)
	_, created := l.Create(t.Context(), "c", nil)
	for _, err := range []error{swapped, created, l.Delete(t.Context(), "b", b)} {
		if !errors.Is(err, storage.ErrFull) {
			t.Errorf("got %v", err)
		}
	}
	wantBody(t, l, "a", "1")
	wantBody(t, l, "b", "1")
	if _, err := l.Get(t.Context(), "c"); !errors.Is(err, storage.ErrNotFound) {
		t.Errorf("c: %v", err)
	}
	if l.view.live != live || liveOf(l) != live {
		t.Errorf("%d live bytes counted, %d before", l.view.live, live)
	}
	l.sys.writeAt = (*os.File).WriteAt
	if _, err := l.CompareAndSwap(t.Context(), "a", []byte("2"), a); err != nil {
		t.Error(err)
	}
	if err := l.Delete(t.Context(), "b", b); err != nil {
		t.Error(err)
	}
}

// Only one process compacts at a time, and the file of a crashed compaction is removed when a
// store is opened, not before.
func TestCompactionsExcludeEachOther(t *testing.T) {
	root := t.TempDir()
	l := openLog(t, root)
	other := openLog(t, root)
	version := create(t, l, "k", "1")
	c, err := l.newCompaction(l.view)
	if err != nil {
		t.Fatal(err)
	}
	if err := other.compact(); !errors.Is(err, errCompacting) {
		t.Errorf("got %v", err)
	}
	openLog(t, root)
	if _, err := os.Stat(filepath.Join(root, logName+nextSuffix)); err != nil {
		t.Errorf("what is being written was removed: %v", err)
	}
	_ = c.next.f.Close()
	openLog(t, root)
	if _, err := os.Stat(filepath.Join(root, logName+nextSuffix)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("what was left is still there: %v", err)
	}
	if err := other.compact(); err != nil {
		t.Error(err)
	}
	if _, err := l.CompareAndSwap(t.Context(), "k", []byte("2"), version); err != nil {
		t.Error(err)
	}
	wantBody(t, other, "k", "2")
}

// Writes during a compaction are in the new log.
func TestWritesDuringACompaction(t *testing.T) {
	root := t.TempDir()
	l := openLog(t, root)
	other := openLog(t, root)
	first := create(t, l, "k", "1")
	gone := create(t, l, "gone", "1")
	l.sys.step = func(step string) {
		if step != "copied" {
			return
		}
		if _, err := l.CompareAndSwap(t.Context(), "k", []byte("2"), first); err != nil {
			t.Error(err)
		}
		create(t, other, "new", "3")
		if err := other.Delete(t.Context(), "gone", gone); err != nil {
			t.Error(err)
		}
	}
	if err := l.compact(); err != nil {
		t.Fatal(err)
	}
	for _, reader := range []*Log{l, other, openLog(t, root)} {
		if g := reader.view.header.generation; reader != other && g != 2 {
			t.Errorf("generation %d", g)
		}
		wantBody(t, reader, "k", "2")
		wantBody(t, reader, "new", "3")
		if _, err := reader.Get(t.Context(), "gone"); !errors.Is(err, storage.ErrNotFound) {
			t.Errorf("gone: %v", err)
		}
		if reader.view.live != liveOf(reader) {
			t.Errorf("%d live bytes counted of %d", reader.view.live, liveOf(reader))
		}
	}
}

// Close does not wait for a goroutine that waits for the lock. That goroutine loses the lock as soon as it
// gets it, because the lock file is closed, so it must not take another process's write for an incomplete entry.
func TestClosedLogChangesNothing(t *testing.T) {
	root := speedtest.MemoryDir(t)
	closed := openLog(t, root)
	other := openLog(t, root)
	if err := errors.Join(other.Compact(), closed.Close()); err != nil {
		t.Fatal(err)
	}
	other.sys.writeAt = func(f *os.File, b []byte, off int64) (int, error) {
		half := len(b) / 2
		_, first := f.WriteAt(b[:half], off)
		closed.runBatch(nil)
		_, second := f.WriteAt(b[half:], off+int64(half))
		return len(b), errors.Join(first, second)
	}
	create(t, other, "key", "body")
	wantBody(t, other, "key", "body")
}

func TestTidyCompactsOnlyMuchGarbage(t *testing.T) {
	l := openLog(t, t.TempDir())
	body := strings.Repeat("x", 1<<20)
	for i := range 12 {
		create(t, l, fmt.Sprint("live", i), body)
	}
	version := create(t, l, "churn", body)
	for replaced, wantGarbage := range []bool{true, true, true, false} {
		var err error
		if version, err = l.CompareAndSwap(t.Context(), "churn", []byte(body), version); err != nil {
			t.Fatal(err)
		}
		if err := l.Tidy(); err != nil || (l.view.garbage() > 1<<19) != wantGarbage {
			t.Errorf("after %d of 13 MiB were replaced, Tidy has left %d obsolete bytes (%v), want that it leaves them: %t",
				replaced+1, l.view.garbage(), err, wantGarbage)
		}
	}
}
