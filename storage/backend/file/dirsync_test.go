package file

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/costtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/storage/storagetest"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// slowDisk replaces the syncs of a backend, and knows what would survive a power loss. A sync takes
// virtual time, in which all other writers reach their next sync.
type slowDisk struct {
	t   *testing.T
	top string

	mu      sync.Mutex
	flushes int
	// names has the paths whose name is durable, and contents those whose content is.
	names, contents map[string]bool
}

// newSlowDisk returns a backend whose disk has a volume, which syncs as a whole only if shared is set.
func newSlowDisk(t *testing.T, shared bool) (*Backend, *slowDisk) {
	o, err := New(Config{})
	must(t, err)
	d := &slowDisk{t: t, top: t.TempDir(), names: map[string]bool{}, contents: map[string]bool{}}
	o.syncs.volumeOf = func(fs.FileInfo) volume { return 1 }
	o.syncs.sync = func(dir string) error {
		return d.flush(func(path string, _ fs.FileInfo) (bool, bool) { return filepath.Dir(path) == dir, false })
	}
	o.syncs.syncFile = func(f *os.File) error {
		synced, err := f.Stat()
		return errors.Join(err, d.flush(func(_ string, info fs.FileInfo) (bool, bool) { return false, os.SameFile(info, synced) }))
	}
	o.syncs.syncVolume = func(volume, string, int64) error {
		if !shared {
			return errSyncSeparately
		}
		return d.flush(func(string, fs.FileInfo) (bool, bool) { return true, true })
	}
	t.Cleanup(func() { time.Sleep(2 * folderIdleTimeout) })
	return o, d
}

// flush makes the names and contents durable that covers selects. The files of the tests have no dot
// in their names.
func (d *slowDisk) flush(covers func(path string, info fs.FileInfo) (name, content bool)) error {
	time.Sleep(time.Millisecond)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.flushes++
	return filepath.Walk(d.top, func(path string, info fs.FileInfo, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // large files are renamed outside of rounds
		}
		if err != nil {
			return err
		}
		final := path
		if rest, partial := strings.CutPrefix(info.Name(), "."); partial {
			base, _, _ := strings.Cut(rest, ".")
			final = filepath.Join(filepath.Dir(path), base)
		} else if !info.IsDir() && !d.contents[path] {
			d.t.Errorf("%s has its name before its content is durable", path)
		}
		name, content := covers(path, info)
		d.names[path] = d.names[path] || name
		d.contents[final] = d.contents[final] || content
		return nil
	})
}

// expectDurable checks a path and the folders that lead to it.
func (d *slowDisk) expectDurable(path string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for at := path; at != d.top; at = filepath.Dir(at) {
		if !d.names[at] {
			d.t.Errorf("%s is reported before the name %s is durable", path, at)
		}
	}
}

// planSync fills a source with five files in each of some folders, and plans its sync to a new folder.
func planSync(t *testing.T, o *Backend, to string, folders int) (*syncio.Syncer, []plan.Entry) {
	from := t.TempDir()
	for i := range folders {
		folder := filepath.Join(from, "a", "b", "c", fmt.Sprint(i))
		must(t, os.MkdirAll(folder, 0o700))
		for j := range 5 {
			must(t, os.WriteFile(filepath.Join(folder, fmt.Sprint(j)), []byte("content"), 0o600))
		}
	}
	backends := &backend.Resolver{}
	backends.Register(o.Bind, "file")
	spec := &plan.Spec{Name: "test"}
	spec.Template.Source.Place = place.Of(place.FileURL(from + "/"))
	spec.Template.Destination.Place = place.Of(place.FileURL(to + "/"))
	spec.Template.Direction = request.DirectionTo(spec.Template.Destination.Place)
	rules := spec.Rules(1, time.Now())
	syncer, err := syncio.New(backends, spec, rules)
	must(t, err)
	input := plan.Input{
		Source:      syncer.Lister().ListSource(t.Context(), ""),
		Destination: syncer.Lister().ListDestination(t.Context(), ""),
		Index:       func(func([]plan.Entry, error) bool) {},
	}
	var entries []plan.Entry
	for page, err := range plan.Pages(rules, input) {
		must(t, err)
		entries = append(entries, page.Entries...)
	}
	return syncer, entries
}

// copyAll executes the entries, and calls done with the path of each.
func copyAll(t *testing.T, syncer *syncio.Syncer, entries []plan.Entry, done func(path string)) {
	copied := 0
	must(t, syncer.Apply(t.Context(), entries, syncio.Hooks{Done: func(_ int, e plan.Entry) {
		if e.Err == nil {
			copied++
			done(e.Path)
		}
	}}))
	if copied == 0 || copied != len(entries) {
		t.Errorf("copied %d of %d files", copied, len(entries))
	}
}

// The content of a file is synced, then it gets its name, then the name and the new folders above it
// are synced, and only then does the sync learn of it for its index.
func TestOrderOfSyncs(t *testing.T) {
	for shared, folders := range map[bool]int{false: 3, true: 2 * minShared} {
		synctest.Test(t, func(t *testing.T) {
			o, d := newSlowDisk(t, shared)
			to := filepath.Join(d.top, "to")
			syncer, entries := planSync(t, o, to, folders)
			copyAll(t, syncer, entries, func(path string) { d.expectDurable(filepath.Join(to, path)) })
		})
	}
}

// The first files begin a round at once. All others share the second round, whatever their folders.
func TestFilesOfASyncShareFlushes(t *testing.T) {
	if disk.OpenFileLimit() < 2048 {
		t.Skip("with so low a limit of open files, fewer files wait for the disk")
	}
	synctest.Test(t, func(t *testing.T) {
		o, d := newSlowDisk(t, true)
		syncer, entries := planSync(t, o, filepath.Join(d.top, "to"), 30)
		began := time.Now()
		copyAll(t, syncer, entries, func(string) {})
		if most := 4 * (minShared - 1); d.flushes > most {
			t.Errorf("%d flushes for %d files, want at most %d", d.flushes, len(entries), most)
		}
		if waits := time.Since(began).Milliseconds(); waits > 4 {
			t.Errorf("waited for %d flushes in a row, want at most 4", waits)
		}
	})
}

func TestAllocationsOfASync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, d := newSlowDisk(t, true)
		o.syncs.sync = func(string) error { return nil }
		o.syncs.syncFile = func(*os.File) error { return nil }
		o.syncs.syncVolume = func(volume, string, int64) error { return nil }
		syncer, entries := planSync(t, o, filepath.Join(d.top, "to"), 40)
		copyAll(t, syncer, entries[:1], func(string) {}) // the first file loads the table of media types
		entries = entries[1:]
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for file := range slices.Chunk(entries, 1) { // concurrent files may open a folder twice
			copyAll(t, syncer, file, func(string) {})
		}
		runtime.ReadMemStats(&after)
		const most = 140
		if each := (after.Mallocs - before.Mallocs) / uint64(len(entries)); each > most && runtime.GOOS == "linux" {
			t.Errorf("%d allocations for each file, want at most %d", each, most)
		}
	})
}

// If the sync of a volume fails, no file of its round gets its name, and none is synced again. The error
// is temporary, whatever its cause.
func TestFailedSyncOfAVolume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, d := newSlowDisk(t, true)
		broken := syscall.EDQUOT // of another user, for example
		o.syncs.syncVolume = func(volume, string, int64) error { return broken }
		var puts sync.WaitGroup
		puts.Go(func() { _ = o.syncs.Sync(d.top) }) // the files gather behind this round
		synctest.Wait()
		for i := range minShared {
			puts.Go(func() {
				at := storagetest.At(filepath.Join(d.top, fmt.Sprint(i)))
				_, err := o.Put(t.Context(), at, []byte("x"), backend.CompleteOptions{Token: "tok", Size: 1})
				if !errors.Is(err, broken) || storage.KindOf(err) != storage.ErrUnavailable {
					t.Errorf("file %d: %v", i, err)
				}
			})
		}
		puts.Wait()
		if left, err := os.ReadDir(d.top); err != nil || len(left) > 0 {
			t.Errorf("in the folder: %v, %v", left, err)
		}
	})
}

// A directory is not durable until the directories that lead to it are. Their errors concern no others.
func TestNewDirectoriesAreSyncedWithTheirContent(t *testing.T) {
	s := newDirSync()
	broken := errors.New("broken")
	failing := "/a"
	var mu sync.Mutex
	var synced []string
	s.sync = func(dir string) error {
		mu.Lock()
		defer mu.Unlock()
		synced = append(synced, dir)
		if dir == failing {
			return broken
		}
		return nil
	}
	expect := func(v volume, dir string, wantErr error, want ...string) {
		t.Helper()
		synced = nil
		err := s.Commit(v, dir)
		slices.Sort(synced)
		if !errors.Is(err, wantErr) || !slices.Equal(synced, want) {
			t.Errorf("%s: synced %q with the error %v, want %q and %v", dir, synced, err, want, wantErr)
		}
	}
	must(t, s.Create(1, "/a", func() error { return nil }))
	must(t, s.Create(1, "/a/b", func() error { return nil }))
	expect(1, "/other", nil, "/other")
	expect(2, "/a/mounted", nil, "/a/mounted")
	expect(1, "/a/b/c", broken, "/a", "/a/b", "/a/b/c")
	failing = ""
	expect(1, "/a/b/c", nil, "/a", "/a/b/c")
	expect(1, "/a/b/c", nil, "/a/b/c")

	// Another writer can find a directory before its creator has returned.
	must(t, s.Create(1, "/a", func() error {
		expect(1, "/a", nil, "/a") // too early for the new directory
		expect(1, "/a/new", nil, "/a", "/a/new")
		return nil
	}))
	expect(1, "/a/new", nil, "/a", "/a/new")
	expect(1, "/a/new", nil, "/a/new")
}

// A file system without a block device may be on a server. Only one in memory needs no syncs.
func TestOnlyFilesInMemoryAreNotSynced(t *testing.T) {
	for inMemory, want := range map[bool]int{false: 2, true: 0} {
		synctest.Test(t, func(t *testing.T) {
			o, d := newSlowDisk(t, false)
			o.syncs.volumeOf = func(fs.FileInfo) volume { return 0 }
			name := filepath.Join(d.top, "file")
			p, err := o.open(name, false)
			must(t, err)
			defer p.Close()
			p.inMemory = func() bool { return inMemory }
			_, err = o.Put(t.Context(), storagetest.At(name), []byte("x"), backend.CompleteOptions{Token: "tok", Size: 1})
			must(t, err)
			if _, err := os.Stat(name); err != nil || d.flushes != want {
				t.Errorf("in memory %t: %d flushes, want %d; %v", inMemory, d.flushes, want, err)
			}
		})
	}
}

func TestAllocationsOfPut(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the bound is for the system calls of Linux")
	}
	synctest.Test(t, func(t *testing.T) {
		const files = 50
		o, d := newSlowDisk(t, false)
		o.syncs.sync = func(string) error { return nil }
		o.syncs.syncFile = func(*os.File) error { return nil }
		content := make([]byte, 64<<10)
		opts := backend.CompleteOptions{Token: "tok", Size: int64(len(content))}
		before := costtest.Allocated()
		for i := range files {
			_, err := o.Put(t.Context(), storagetest.At(filepath.Join(d.top, fmt.Sprint(i))), content, opts)
			must(t, err)
		}
		costtest.Allocated().Since(before).Check(t, files, costtest.Allocations{Count: 40, Bytes: 4 << 10})
	})
}
