package file

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"godwit/internal/panics"
	"godwit/storage"
	"godwit/storage/disk"
)

// minShared is the minimum number of pending files or directories that justifies syncing the whole volume. For fewer,
// individual syncs are just as fast.
const minShared = 8

// syncOverhead estimates the bytes that a sync writes for a file or directory besides its content.
const syncOverhead = 32 << 10

// maxSeparate limits how many files or directories in a batch are synced concurrently. Each sync blocks an OS thread.
const maxSeparate = 128

// dirSync syncs directories, coalescing concurrent calls. Callers that arrive during a sync all share the next one,
// which starts after their changes. Each shared sync is called a round. New files are synced and renamed as part of a
// round (group commit).
//
// Directories on the same volume share rounds, because they share a disk cache.
type dirSync struct {
	mu sync.Mutex
	// queues holds the queues that have a sync in progress. It is guarded by mu.
	queues map[queueKey]*dirQueue
	// parents records the directories that contain a new subdirectory whose entry may not be durable yet. It is guarded
	// by mu.
	parents map[string]*newSubdir
	// reserving serializes preallocation on FAT file systems, so that a writer does not use clusters that another
	// writer has allocated but not yet synced.
	reserving sync.Mutex
	// These functions wrap system calls so that tests can replace them.
	sync       func(dir string) error
	syncFile   func(*os.File) error
	volumeOf   func(fs.FileInfo) volume
	syncVolume func(v volume, dir string, unwritten int64) error
	isFAT      func(*os.File) bool
}

// volume identifies a file system on a local disk. It is 0 for all other file systems.
type volume uint64

// memoryVolume represents in-memory file systems, where syncing is a no-op.
const memoryVolume = ^volume(0)

// volumeOfFolder returns the volume of an open folder, which may be memoryVolume.
func (s *dirSync) volumeOfFolder(f *folder) volume {
	v := s.volumeOf(f.info)
	if v == 0 && f.inMemory() {
		return memoryVolume
	}
	return v
}

// newSubdir records that a subdirectory was recently created in a directory. It is immutable: updates replace the whole
// value.
type newSubdir struct {
	volume volume
	// unfinished is the number of mkdir calls still in progress. A concurrent sync of the parent directory may not
	// cover them.
	unfinished int
}

// queueKey identifies a queue by its volume, or by its directory if the volume is 0.
type queueKey struct {
	volume volume
	dir    string
}

// dirQueue is a queue of batched syncs (rounds). It is guarded by dirSync.mu.
type dirQueue struct {
	// open is the pending sync round that callers can still join, or nil.
	open *syncRound
	// last is the most recently queued sync round, whether or not it has started.
	last *syncRound
}

// syncRound is a sync shared by several callers. The files, changes and dirs fields are guarded by dirSync.mu until the
// round starts. The results are set before done is closed.
type syncRound struct {
	queueKey
	files []newFile
	// changes holds the renames and removals submitted through [dirSync.Change].
	changes []func()
	// dirs maps each directory to the result of syncing it.
	dirs     map[string]error
	panicked error
	done     chan struct{}
}

// newFile is a file that was written under a temporary name.
type newFile interface {
	// content returns the open file and the number of its bytes that are not on the disk yet.
	content() (*os.File, int64)
	// endWrite closes the file. It is called with the result of syncing it.
	endWrite(error)
	// rename moves the file to its final name, unless syncing it failed.
	rename()
}

func newDirSync() *dirSync {
	return &dirSync{
		queues:     make(map[queueKey]*dirQueue),
		parents:    make(map[string]*newSubdir),
		sync:       disk.SyncDir,
		syncFile:   (*os.File).Sync,
		volumeOf:   volumeOf,
		syncVolume: syncVolume,
		isFAT:      disk.IsFAT,
	}
}

// Create calls mkdir to create a subdirectory of parent on volume v, and records that parent needs to be synced. The
// caller can use the subdirectory immediately, because the next sync of parent or of any directory below it makes it
// durable.
func (s *dirSync) Create(v volume, parent string, mkdir func() error) error {
	if v == memoryVolume {
		return mkdir()
	}
	s.noteCreation(v, parent, 1)
	defer s.noteCreation(v, parent, -1)
	return mkdir()
}

// noteCreation marks parent as having a new subdirectory that is not durable yet. The unfinished argument is added to
// the count of mkdir calls in progress: 1 when a call starts, and -1 when it returns.
func (s *dirSync) noteCreation(v volume, parent string, unfinished int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if before := s.parents[parent]; before != nil {
		unfinished += before.unfinished
	}
	s.parents[parent] = &newSubdir{volume: v, unfinished: unfinished}
}

// Sync blocks until all earlier changes to dir are durable, along with its parent directories.
func (s *dirSync) Sync(dir string) error {
	var v volume
	if info, err := os.Stat(dir); err == nil { // otherwise the sync reports the error
		v = s.volumeOf(info)
	}
	return s.Commit(v, dir)
}

// Change calls change, which renames or removes an entry in p. The caller must sync the folder afterwards.
//
// On FAT, change runs as part of a round. FAT has no journal, so syncing another file could otherwise write half of the
// change, such as a renamed file of size 0, and a power failure would make that permanent. See
// TestChangesOnFATDoNotOverlapSyncs.
func (s *dirSync) Change(p *objectFolder, change func() error) error {
	if !s.isFAT(p.handle) {
		return change()
	}
	var err error
	syncErr := s.runRound(s.volumeOf(p.info), p.path, nil, func() { err = change() })
	if err == nil && syncErr != nil {
		return &storage.Error{Op: "sync", Name: p.path, Kind: storage.ErrUnknown, Err: syncErr}
	}
	return err
}

// Commit syncs and renames files, then syncs their directory, which is on volume v. It returns the error from the
// directory sync.
func (s *dirSync) Commit(v volume, dir string, files ...newFile) error {
	if v == memoryVolume {
		renameAll(files)
		return nil
	}
	return s.runRound(v, dir, files)
}

// runRound adds files and changes to the next batched sync, waits for that sync to finish, and returns the error from
// syncing dir.
func (s *dirSync) runRound(v volume, dir string, files []newFile, changes ...func()) error {
	round, before, joined := s.join(v, dir, files, changes)
	if joined {
		return round.wait(dir)
	}
	if before != nil {
		<-before.done
	}
	s.begin(round)
	// The sync runs on behalf of several callers, so capture any panic and let each of them re-raise it.
	ctx := panics.WithSupervisor(context.Background(), func(*panics.Error) {})
	round.panicked = panics.Call(ctx, func() error {
		s.syncFiles(ctx, round, dir)
		renameAll(round.files)
		for _, change := range round.changes {
			change()
		}
		s.syncDirs(ctx, round, dir)
		return nil
	})
	s.finish(round)
	close(round.done)
	return round.wait(dir)
}

func renameAll(files []newFile) {
	for _, f := range files {
		f.rename()
	}
}

// wait blocks until the batched sync finishes and returns the error for dir. If the sync panicked, wait re-raises the
// panic.
func (r *syncRound) wait(dir string) error {
	<-r.done
	panics.Raise(r.panicked)
	return r.dirs[dir]
}

// syncFiles makes the files in r durable. If they must be synced individually, it starts writeback on all of them and
// then syncs them concurrently, so that the kernel can merge their writes and flush the disk cache only once.
func (s *dirSync) syncFiles(ctx context.Context, r *syncRound, anyDir string) {
	var unwritten int64
	for _, f := range r.files {
		_, size := f.content()
		unwritten += size
	}
	if shared, err := s.share(r.volume, anyDir, len(r.files), unwritten); shared {
		for _, f := range r.files {
			file, _ := f.content()
			f.endWrite(cmp.Or(writebackError(file), err))
		}
		return
	}
	for _, f := range r.files {
		file, _ := f.content()
		startWriteback(file, 0, 0) // the whole file
	}
	together(ctx, r.files, func(_ int, f newFile) {
		file, _ := f.content()
		f.endWrite(s.syncFile(file))
	})
}

// syncDirs makes the directories in r durable, along with their entries in any recently modified parent directories.
func (s *dirSync) syncDirs(ctx context.Context, r *syncRound, anyDir string) {
	parents := s.parentsOf(r)
	dirs := slices.AppendSeq(slices.Collect(maps.Keys(r.dirs)), maps.Keys(parents))
	slices.Sort(dirs)
	dirs = slices.Compact(dirs)
	shared, err := s.share(r.volume, anyDir, len(dirs), 0)
	errs := slices.Repeat([]error{err}, len(dirs))
	if !shared {
		together(ctx, dirs, func(i int, dir string) { errs[i] = s.sync(dir) })
	}
	for dir := range r.dirs {
		for at := range upward(dir) {
			i, _ := slices.BinarySearch(dirs, at)
			if at == dir || parents[at] != nil {
				r.dirs[dir] = cmp.Or(r.dirs[dir], errs[i])
			}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, dir := range dirs {
		created := parents[dir]
		if errs[i] == nil && created != nil && created == s.parents[dir] && created.unfinished == 0 {
			delete(s.parents, dir)
		}
	}
}

// parentsOf returns the entries of s.parents that must be synced for the directories in r to be durable.
func (s *dirSync) parentsOf(r *syncRound) map[string]*newSubdir {
	s.mu.Lock()
	defer s.mu.Unlock()
	parents := map[string]*newSubdir{}
	for dir := range r.dirs {
		for at := range upward(dir) {
			if created := s.parents[at]; created != nil && created.volume == r.volume {
				parents[at] = created
			}
		}
	}
	return parents
}

// upward yields dir and each of its ancestors.
func upward(dir string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for yield(dir) && filepath.Dir(dir) != dir {
			dir = filepath.Dir(dir)
		}
	}
}

// share syncs the whole volume instead of n individual files or directories, if that is possible and worthwhile. A
// failure is reported for all n, because any of them could be affected and a second sync would not report it again. The
// error is always temporary, because it may have been caused by another program's file.
func (s *dirSync) share(v volume, dir string, n int, unwritten int64) (shared bool, err error) {
	if v == 0 || n < minShared {
		return false, nil
	}
	err = s.syncVolume(v, dir, unwritten+int64(n)*syncOverhead)
	if errors.Is(err, errSyncSeparately) {
		return false, nil
	}
	if err != nil {
		return true, &storage.Error{Op: "sync", Name: "file system", Kind: storage.ErrUnavailable, Err: err}
	}
	return true, nil
}

// errSyncSeparately is returned by syncVolume if it did not sync, so each file must be synced individually.
var errSyncSeparately = errors.New("cannot sync the entire volume")

// together calls do for all values concurrently.
func together[T any](ctx context.Context, values []T, do func(int, T)) {
	if len(values) == 1 {
		do(0, values[0])
		return
	}
	panics.ForEach(ctx, maxSeparate, values, do)
}

// join adds the caller's work to the pending sync round and returns that round. If none is pending, it creates one,
// which the caller must run after the previous round finishes.
func (s *dirSync) join(v volume, dir string, files []newFile, changes []func()) (round, before *syncRound, joined bool) {
	key := queueKey{volume: v}
	if v == 0 {
		key.dir = dir
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	queue := s.queues[key]
	if queue == nil {
		queue = &dirQueue{}
		s.queues[key] = queue
	}
	joined = queue.open != nil
	if !joined {
		before = queue.last
		queue.open = &syncRound{queueKey: key, dirs: map[string]error{}, done: make(chan struct{})}
		queue.last = queue.open
	}
	round = queue.open
	round.files = append(round.files, files...)
	round.changes = append(round.changes, changes...)
	round.dirs[dir] = nil
	return round, before, joined
}

// begin marks a sync round as started, so that later callers join the next round instead.
func (s *dirSync) begin(round *syncRound) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queues[round.queueKey].open = nil
}

// finish deletes a sync round's queue if no later round is waiting in it.
func (s *dirSync) finish(round *syncRound) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.queues[round.queueKey].last == round {
		delete(s.queues, round.queueKey)
	}
}
