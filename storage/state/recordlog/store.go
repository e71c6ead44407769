package recordlog

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"godwit/storage"
	"godwit/storage/disk"
)

// Names of the files that make up a log. The lock file is never removed, because two processes could then lock
// different files with that name.
const (
	logName  = "records.log"
	lockName = "lock"
	// nextSuffix is appended to the log's name to form the name of a compaction's output file.
	nextSuffix = ".new"
	// damagedSuffix, followed by the generation number, is appended to the name of a damaged log when a compaction
	// replaces it.
	damagedSuffix = ".damaged-"
)

// minGarbage is the total size in bytes of obsolete entries below which a log is not compacted. It is small because
// every command reads the whole log, including obsolete entries.
const minGarbage = 2 << 20

// Log is a [storage.RecordStore] kept in a single folder, which may be shared by several processes on the same machine.
// Use [Open] to create a Log and [Log.Close] to close its files. It runs goroutines only while there are writes.
type Log struct {
	// MakeRoom, if not nil, is called when the disk is full. If it returns true, the write is tried again. Blocked, if not
	// nil, is called when another process has kept a write waiting for several seconds. Set them before the first call.
	MakeRoom func() bool
	Blocked  func()

	// root is the folder, and path is the log file in it.
	root, path string
	lock       *os.File
	notes      notes
	sys        systemCalls
	onFAT      bool
	// minGarbage is the compaction threshold. Tests lower it from its default, the constant of the same name.
	minGarbage int64

	// mu guards view and its contents.
	mu   sync.RWMutex
	view *view
	// changes holds the keys for [Log.Changes], or nil if they are not tracked. It is guarded by mu.
	changes map[string]struct{}
	// spare holds buffers from an earlier batch for reuse. It is guarded by mu.
	spare appender
	// durable is the newest sequence number known to be synced.
	durable atomic.Uint64

	queue queue
	// writing is a semaphore that is held while the lock file may be locked for a batch.
	writing chan struct{}
	// background tracks the background compaction, if one is running.
	background sync.WaitGroup
	// compacting is set while a compaction runs.
	compacting atomic.Bool
	// retryAt delays the next attempt after a failed compaction, until obsolete entries take up this many bytes. It is
	// 0 if there is no such delay.
	retryAt atomic.Int64
}

var _ storage.RecordStore = (*Log)(nil)

// systemCalls holds the system calls that make writes durable, so that tests can replace them.
type systemCalls struct {
	sync    func(*os.File) error
	syncDir func(string) error
	writeAt func(*os.File, []byte, int64) (int, error)
	// step is called after each step of a compaction.
	step func(string)
}

func realSystem() systemCalls {
	return systemCalls{
		sync:    disk.SyncData,
		syncDir: disk.SyncDir,
		writeAt: (*os.File).WriteAt,
		step:    func(string) {},
	}
}

// Open opens the log in the folder root, and creates the folder and the log if they are missing. It
// reads the whole log, which takes about a second for a million records. All errors are of type
// *[storage.Error]: ErrInvalid if root is not an absolute path, ErrUnsupported on a file system
// whose locks and renames are known to be unreliable, and ErrCorrupt if the log has no readable
// header.
func Open(root string) (*Log, error) { return openFolder(root, false) }

// OpenOwn is like [Open], but accepts network file systems. The folder must not be used by any other machine.
func OpenOwn(root string) (*Log, error) { return openFolder(root, true) }

func openFolder(root string, own bool) (*Log, error) {
	if !filepath.IsAbs(root) {
		return nil, disk.Invalid("open records", root, "root must be an absolute path")
	}
	l := &Log{root: root, path: filepath.Join(root, logName), sys: realSystem(), minGarbage: minGarbage, writing: make(chan struct{}, 1)}
	if err := l.open(own); err != nil {
		if l.lock != nil {
			_ = l.lock.Close()
		}
		return nil, disk.Error("open records", root, storage.ErrUnavailable, err)
	}
	return l, nil
}

func (l *Log) open(own bool) error {
	if err := os.MkdirAll(l.root, 0o700); err != nil {
		return err
	}
	if system := disk.FileSystemOf(l.root); system.Refused() && !own {
		return &storage.Error{
			Op:   "lock",
			Name: l.root,
			Kind: storage.ErrUnsupported,
			Err: errors.New("cannot store records on " + system.Name + ": locks and renames are unreliable; " +
				"choose a folder on a local disk, for example with --data-dir"),
		}
	}
	var err error
	if l.lock, err = os.OpenFile(filepath.Join(l.root, lockName), os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return err
	}
	l.onFAT = disk.IsFAT(l.lock)
	if l.notes, err = openNotes(l.lock); err != nil {
		return err
	}
	if _, err := os.Lstat(l.path); errors.Is(err, fs.ErrNotExist) {
		if err := l.create(); err != nil {
			return err
		}
	}
	removeAbandoned(l.path + nextSuffix)
	// Sync the parent too, because the log's folder may have just been created.
	if err := l.sys.syncDir(filepath.Dir(l.root)); err != nil {
		return err
	}
	return l.reload()
}

// create writes an empty log, unless another process already created one.
func (l *Log) create() error {
	if err := disk.Lock(l.lock); errors.Is(err, errors.ErrUnsupported) {
		return &storage.Error{Op: "lock", Name: l.root, Kind: storage.ErrUnsupported, Err: err}
	} else if err != nil {
		return err
	}
	defer func() { _ = disk.Unlock(l.lock) }()
	if _, err := os.Lstat(l.path); err == nil {
		return nil
	}
	if durable, _ := l.notes.read(); durable > 0 {
		return &storage.Error{
			Op:   "open log",
			Name: l.root,
			Kind: storage.ErrCorrupt,
			Err:  errors.New("record log is missing from a folder that previously held records"),
		}
	}
	next := l.path + nextSuffix
	if err := os.WriteFile(next, logHeader{generation: 1, length: logStart, marks: newMarks()}.encode(), 0o600); err != nil {
		return err
	}
	f, err := os.OpenFile(next, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := l.sys.sync(f); err != nil {
		return err
	}
	return os.Rename(next, l.path)
}

// Create implements [storage.RecordStore]. It returns ErrCorrupt if the key has, or may have, a
// damaged record.
func (l *Log) Create(ctx context.Context, key string, body []byte) (storage.Version, error) {
	return l.write(ctx, &op{name: "create", kind: opCreate, key: key, body: body})
}

// CompareAndSwap implements [storage.RecordStore]. A record that is damaged
// cannot be replaced (ErrCorrupt).
func (l *Log) CompareAndSwap(ctx context.Context, key string, body []byte, old storage.Version) (storage.Version, error) {
	return l.write(ctx, &op{name: "swap", kind: opSwap, key: key, body: body, old: old})
}

// Delete implements [storage.RecordStore]. It checks the version.
func (l *Log) Delete(ctx context.Context, key string, old storage.Version) error {
	_, err := l.write(ctx, &op{name: "delete", kind: opDelete, key: key, old: old})
	return err
}

func (l *Log) write(ctx context.Context, o *op) (storage.Version, error) {
	if err := check(ctx, o.name, o.key); err != nil {
		return "", err
	}
	if len(o.body) > storage.MaxRecordSize {
		return "", disk.Invalid(o.name, o.key, "record body is too large")
	}
	if err := l.submit(ctx, o); err != nil {
		return "", err
	}
	return o.version, nil
}

// Get implements [storage.RecordStore]. It returns ErrCorrupt if the record is damaged, or if a damaged part of the log
// may contain a newer entry for the key.
func (l *Log) Get(ctx context.Context, key string) (storage.Record, error) {
	if err := check(ctx, "get", key); err != nil {
		return storage.Record{}, err
	}
	st, body, err := l.lookup(key)
	if err != nil {
		return storage.Record{}, disk.Error("get", key, storage.ErrUnavailable, err)
	}
	if st.seq > l.durable.Load() {
		// The caller may rely on the record, so the record must be durable first.
		if err := l.submit(ctx, &op{name: "get", kind: opBarrier, key: key, seq: st.seq}); err != nil {
			return storage.Record{}, err
		}
	}
	switch {
	case st.kind != "":
		return storage.Record{}, &storage.Error{Op: "get", Name: key, Kind: st.kind, Err: st.cause}
	case !st.present:
		return storage.Record{}, &storage.Error{Op: "get", Name: key, Kind: storage.ErrNotFound}
	}
	return storage.Record{Key: key, Body: body, Version: version(st.location.seq, st.random)}, nil
}

// lookup catches up with other processes' writes and returns key's state and body.
func (l *Log) lookup(key string) (state, []byte, error) {
	if err := l.refresh(); err != nil {
		return state{}, nil, err
	}
	l.mu.RLock()
	v := l.view.retain()
	st := v.lookup(key)
	l.mu.RUnlock()
	defer v.release()
	if !st.present || st.kind != "" {
		return st, nil, nil
	}
	body, err := v.read(st.location)
	if errors.Is(err, errBadEntry) {
		st.kind = storage.ErrCorrupt
		st.cause = err
		err = nil
	}
	return st, body, err
}

// List implements [storage.RecordStore]. It returns ErrInvalid if limit is not positive.
func (l *Log) List(ctx context.Context, prefix, startAfter string, limit int) ([]string, error) {
	if err := l.prepareList(ctx, prefix, limit); err != nil {
		return nil, err
	}
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.view.keys.list(prefix, startAfter, limit), nil
}

// ListVersions implements [storage.RecordStore]. A damaged record has the version [storage.Unversioned].
func (l *Log) ListVersions(ctx context.Context, prefix, startAfter string, limit int) ([]storage.Listed, error) {
	if err := l.prepareList(ctx, prefix, limit); err != nil {
		return nil, err
	}
	l.mu.RLock()
	defer l.mu.RUnlock()
	return listKeys(&l.view.keys, prefix, startAfter, limit, l.view.listed), nil
}

// prepareList validates a listing's arguments and catches up with other processes' writes.
func (l *Log) prepareList(ctx context.Context, prefix string, limit int) error {
	if !storage.ValidPrefix(prefix) || limit < 1 {
		return disk.Invalid("list", prefix, "invalid prefix or limit")
	}
	err := ctx.Err()
	if err == nil {
		err = l.refresh()
	}
	if err != nil {
		return disk.Error("list", prefix, storage.ErrUnavailable, err)
	}
	return nil
}

// Close waits for running writes and a running compaction, and closes the files. Writes that have
// not begun fail with ErrUnavailable. Close does not wait for a goroutine that is blocked on
// another process's lock.
func (l *Log) Close() error {
	if !l.queue.close() {
		return nil
	}
	l.background.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.view.release()
	return l.lock.Close()
}

// check returns an error if ctx is done or the key is invalid.
func check(ctx context.Context, op, key string) error {
	if err := ctx.Err(); err != nil {
		return &storage.Error{Op: op, Name: key, Kind: storage.ErrUnavailable, Err: err}
	}
	if !storage.ValidKey(key) {
		return disk.Invalid(op, key, "invalid key")
	}
	return nil
}

// Exists reports whether the folder root contains a log.
func Exists(root string) bool {
	_, err := os.Lstat(filepath.Join(root, logName))
	return err == nil
}
