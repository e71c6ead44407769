package file

import (
	"context"
	"os"
	"sync"

	"golang.org/x/sync/errgroup"

	"godwit/internal/panics"
	"godwit/storage/disk"
)

// dirSync syncs directories and merges concurrent calls. Callers that arrive while a directory is
// being synced all share the next sync, which begins after their changes. Each shared sync is
// called a round. New files are synced and renamed as part of a round (group commit).
type dirSync struct {
	mu sync.Mutex
	// dirs holds the directories with syncs under way, guarded by mu.
	dirs map[string]*dirQueue
	// sync and syncFile are the system calls, replaced in tests.
	sync     func(dir string) error
	syncFile func(*os.File) error
}

// dirQueue is one directory's queue, guarded by dirSync.mu.
type dirQueue struct {
	// open is the round that has not begun and may still be joined, or nil.
	open *syncRound
	// last is the newest round, open or not.
	last *syncRound
}

// syncRound is one sync that several callers wait for. err is set before done is closed.
type syncRound struct {
	// files is guarded by dirSync.mu until the round begins.
	files []newFile
	done  chan struct{}
	err   error
}

// newFile is a file that was written under a temporary name.
type newFile interface {
	// startWrite begins to write the content to the disk, without waiting.
	startWrite()
	// sync waits until the content is durable.
	sync()
	// rename gives the file its name, unless sync has failed.
	rename()
}

func newDirSync() *dirSync {
	return &dirSync{dirs: make(map[string]*dirQueue), sync: disk.SyncDir, syncFile: (*os.File).Sync}
}

// Sync returns when every change of the directory that happened before the
// call is durable.
func (s *dirSync) Sync(dir string) error { return s.Commit(dir) }

// Commit syncs and renames files, and then syncs their directory. It returns the error of the
// directory sync.
func (s *dirSync) Commit(dir string, files ...newFile) error {
	round, before, joined := s.join(dir, files)
	if joined {
		return round.wait()
	}
	if before != nil {
		<-before.done
	}
	s.begin(dir)
	// A round belongs to no single caller, so every caller re-raises the round's panic.
	ctx := panics.WithSupervisor(context.Background(), func(*panics.Error) {})
	round.err = panics.Call(ctx, func() error {
		if err := syncAndRename(ctx, round.files); err != nil {
			return err
		}
		return s.sync(dir)
	})
	s.finish(dir, round)
	close(round.done)
	return round.wait()
}

// wait returns the error of the round once it has ended, or raises its panic.
func (r *syncRound) wait() error {
	<-r.done
	panics.Raise(r.err)
	return r.err
}

// syncAndRename performs each step for all files together, so that the system can merge their
// writes and flush the disk's cache once. Its only error is a panic, after which no file is
// renamed.
func syncAndRename(ctx context.Context, files []newFile) error {
	for _, f := range files {
		f.startWrite()
	}
	var synced errgroup.Group
	for _, f := range files {
		synced.Go(panics.Func(ctx, func() error { f.sync(); return nil }))
	}
	if err := synced.Wait(); err != nil {
		return err
	}
	for _, f := range files {
		f.rename()
	}
	return nil
}

// join returns the round to wait for. If no round can be joined, it returns a new round, which the
// caller must run after the previous round.
func (s *dirSync) join(dir string, files []newFile) (round, before *syncRound, joined bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	queue := s.dirs[dir]
	if queue == nil {
		queue = &dirQueue{}
		s.dirs[dir] = queue
	}
	if queue.open != nil {
		queue.open.files = append(queue.open.files, files...)
		return queue.open, nil, true
	}
	before = queue.last
	round = &syncRound{files: files, done: make(chan struct{})}
	queue.open = round
	queue.last = round
	return round, before, false
}

// begin makes later callers wait for the next round.
func (s *dirSync) begin(dir string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dirs[dir].open = nil
}

// finish removes the queue of a directory if no round follows.
func (s *dirSync) finish(dir string, round *syncRound) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dirs[dir].last == round {
		delete(s.dirs, dir)
	}
}
