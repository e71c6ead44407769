package file

import (
	"io/fs"
	"os"
	"sync"

	"godwit/storage/backend"
)

// maxWriteGuards bounds the guards left behind by uploads that this process never completes or aborts.
const maxWriteGuards = 4096

// writeGuard serializes this process's writes to a partial file, and detects other writers by comparing the file's size
// and modification time between those writes. It misses a change made during a write, or in the same clock tick.
//
// Serializing also saves CPU time: Linux allows one write per file at a time and makes other writers spin.
type writeGuard struct {
	mu sync.Mutex
	// last describes the file after the latest write. It is nil before the first.
	last fs.FileInfo
	// untrusted is set if another writer changed the file, or might have.
	untrusted bool
}

// write calls fn, which writes to f.
func (g *writeGuard) write(f *os.File, fn func() error) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.last != nil && !g.untrusted {
		info, err := f.Stat()
		g.untrusted = err != nil || !g.matches(info)
	}
	writeErr := fn()
	if !g.untrusted {
		info, err := f.Stat()
		g.last = info
		g.untrusted = err != nil
	}
	return writeErr
}

// isUnmodified reports whether the file described by info was changed only through g. It returns false if g is nil.
func (g *writeGuard) isUnmodified(info fs.FileInfo) bool {
	if g == nil {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return !g.untrusted && g.last != nil && g.matches(info)
}

func (g *writeGuard) matches(info fs.FileInfo) bool {
	return info.Size() == g.last.Size() && info.ModTime().Equal(g.last.ModTime())
}

// writeGuards holds the guard of each upload that this process writes to.
type writeGuards struct {
	mu       sync.Mutex
	byUpload map[backend.Upload]*writeGuard
}

func newWriteGuards() *writeGuards {
	return &writeGuards{byUpload: map[backend.Upload]*writeGuard{}}
}

// get returns the guard of an upload, creating it if necessary. Remote files are never trusted, because their times are
// unreliable, and NFS flushes a file before it reports them.
func (s *writeGuards) get(up backend.Upload, remote bool) *writeGuard {
	s.mu.Lock()
	defer s.mu.Unlock()
	if g := s.byUpload[up]; g != nil {
		return g
	}
	if len(s.byUpload) >= maxWriteGuards {
		for arbitrary := range s.byUpload {
			delete(s.byUpload, arbitrary)
			break
		}
	}
	g := &writeGuard{untrusted: remote}
	s.byUpload[up] = g
	return g
}

// remove forgets the guard of an upload and returns it, or nil if there is none.
func (s *writeGuards) remove(up backend.Upload) *writeGuard {
	s.mu.Lock()
	defer s.mu.Unlock()
	g := s.byUpload[up]
	delete(s.byUpload, up)
	return g
}
