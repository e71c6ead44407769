package file

import (
	"context"
	"io/fs"
	"os"
	"slices"
	"sync"
	"time"

	"godwit/internal/panics"
	"godwit/storage/disk"
)

// folderMaxAge is how long an open folder is reused before it is reopened from its root.
const folderMaxAge = time.Second

// folderIdleTimeout is how long a folder is kept open in anticipation of an upload's next call or another small file.
// If neither is expected, the folder is closed immediately.
const folderIdleTimeout = 100 * time.Millisecond

// folder is an open folder. Concurrent operations share it, because opening it costs more than
// most operations on a small file in it.
type folder struct {
	*os.Root
	// handle is the folder opened as an *os.File, for system calls that need a file descriptor.
	handle *os.File
	// key is the folder's path in the folders.open map.
	key string
	// info identifies the folder, to detect that a different folder replaced it at the same path.
	info   fs.FileInfo
	opened time.Time
	// inMemory reports whether the folder is on an in-memory file system.
	inMemory func() bool
	// isView returns the cached result of [disk.IsFUSEView] for the folder.
	isView func() bool
	// defaultACL returns the ACL that new entries inherit, or nil.
	defaultACL func() []byte
	// bootTag is the tag that [Backend.growingName] adds to the names of partial files in this folder. It is empty
	// unless the folder is on FAT.
	bootTag     string
	findBootTag sync.Once
	// The following fields are guarded by folders.mu. The last user closes the folder, unless
	// uploads in it are expected to continue soon.
	users   int
	uploads map[string]*sync.Mutex
	// closeScheduled is true while a call to closeUnused is pending.
	closeScheduled, closed bool
}

// newFolder takes ownership of root, even if it fails.
func newFolder(root *os.Root) (*folder, error) {
	f := &folder{Root: root, opened: time.Now()}
	f.inMemory = sync.OnceValue(func() bool { return isInMemory(f.handle) })
	f.isView = sync.OnceValue(func() bool { return volumeOf(f.info) == 0 && disk.IsFUSEView(root.Name()) })
	f.defaultACL = sync.OnceValue(func() []byte { return readDefaultACL(root.Name()) })
	var err error
	// Open with nonBlock, because package os would otherwise spend four system calls setting and clearing O_NONBLOCK.
	if f.handle, err = root.OpenFile(".", os.O_RDONLY|nonBlock, 0); err == nil {
		f.info, err = f.handle.Stat()
	}
	if err != nil {
		f.closeFiles()
		return nil, err
	}
	return f, nil
}

func (f *folder) closeFiles() {
	if f.handle != nil {
		_ = f.handle.Close()
	}
	_ = f.Root.Close()
}

// folders is a cache of open folders, keyed by path.
type folders struct {
	mu   sync.Mutex
	open map[string]*folder // guarded by mu
	// keep is the maximum number of folders without an active upload that stay open for folderIdleTimeout. idle lists
	// those folders, most recently used last, and is guarded by mu.
	keep int
	idle []*folder
	// lastPut is the folder used by the most recent Put. It may stay open even if keep is 0. It is guarded by mu.
	lastPut *folder
}

func newFolders() *folders { return &folders{open: map[string]*folder{}} }

// acquire returns the cached folder for path. It returns nil if there is none, if it is too old, or if path refers to a
// different folder than when it was opened.
func (s *folders) acquire(path string) *folder {
	s.mu.Lock()
	f := s.open[path]
	if f == nil || time.Since(f.opened) > folderMaxAge {
		s.mu.Unlock()
		return nil
	}
	f.users++
	s.removeIdle(f)
	s.mu.Unlock()
	if info, err := os.Stat(path); err != nil || !os.SameFile(info, f.info) {
		s.release(f)
		return nil
	}
	return f
}

// add caches a newly opened folder with a reference count of one.
func (s *folders) add(path string, f *folder) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f.key = path
	f.users = 1
	s.open[path] = f
}

// release drops a reference to f.
func (s *folders) release(f *folder) {
	s.mu.Lock()
	f.users--
	kept := (s.keep > 0 || f == s.lastPut) && s.open[f.key] == f
	unneeded := len(f.uploads) == 0 && !kept
	if f.users > 0 || unneeded {
		s.closeLocked(f)
		return
	}
	if !f.closeScheduled {
		f.closeScheduled = true
		time.AfterFunc(folderIdleTimeout, panics.Guard(context.Background(), func() { s.closeUnused(f) }))
	}
	if len(f.uploads) == 0 {
		s.idle = append(s.idle, f)
	}
	if len(s.idle) > max(s.keep, 1) {
		s.closeLocked(s.idle[0])
		return
	}
	s.mu.Unlock()
}

// removeIdle removes a folder from s.idle. The caller holds mu.
func (s *folders) removeIdle(f *folder) {
	if i := slices.Index(s.idle, f); i >= 0 {
		s.idle = slices.Delete(s.idle, i, i+1)
	}
}

func (s *folders) closeUnused(f *folder) {
	s.mu.Lock()
	f.closeScheduled = false
	s.closeLocked(f)
}

// closeLocked closes f if it has no users. The caller holds mu; closeLocked unlocks it before
// closing the folder.
func (s *folders) closeLocked(f *folder) {
	unused := f.users == 0 && !f.closed
	if unused {
		f.closed = true
		s.removeIdle(f)
		if s.open[f.key] == f {
			delete(s.open, f.key)
		}
	}
	s.mu.Unlock()
	if unused {
		f.closeFiles()
	}
}

// expectPut keeps the folder open in case the next Put also writes to it.
func (p *objectFolder) expectPut() {
	p.folders.mu.Lock()
	defer p.folders.mu.Unlock()
	p.folders.lastPut = p.folder
}

// uploadBegun marks an upload as active in the folder until uploadEnded is called. It returns the lock shared by the
// upload's writers.
func (p *objectFolder) uploadBegun(id string) *sync.Mutex {
	p.folders.mu.Lock()
	defer p.folders.mu.Unlock()
	if p.uploads == nil {
		p.uploads = map[string]*sync.Mutex{}
	}
	if p.uploads[id] == nil {
		p.uploads[id] = &sync.Mutex{}
	}
	return p.uploads[id]
}

func (p *objectFolder) uploadEnded(id string) {
	p.folders.mu.Lock()
	defer p.folders.mu.Unlock()
	delete(p.uploads, id)
}
