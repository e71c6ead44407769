package node

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"godwit/node/config"
	"godwit/storage/disk"
)

// errLocked reports that another process holds a lock.
var errLocked = errors.New("locked by another process")

// serveLock is the lock file that prevents more than one `serve` process from using a data folder. Embedded nodes use a
// different lock, because they may share the state store with a server.
const serveLock = "serve.lock"

// lockDataDir creates the data dir and locks it for this process. On systems without locks, the
// lease on the node's name is the only protection.
func lockDataDir(dir string) (io.Closer, error) {
	if err := createDataDir(dir); err != nil {
		return nil, err
	}
	lock, err := tryLock(filepath.Join(dir, serveLock))
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		return io.NopCloser(nil), nil
	case errors.Is(err, errLocked):
		return nil, &config.Error{Key: "data-dir", Message: "another node is running on this folder", Err: err}
	case err != nil:
		return nil, &config.Error{Key: "data-dir", Message: "cannot lock folder", Err: err}
	}
	return lock, nil
}

// createDataDir creates a data folder or a folder in it, unless it exists.
func createDataDir(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return &config.Error{Key: "data-dir", Message: "cannot create folder; choose another with --data-dir", Err: err}
	}
	return nil
}

// serviceRuns reports whether `serve` runs on a data dir.
func serviceRuns(dir string) bool { return IsLocked(filepath.Join(dir, serveLock)) }

// IsLocked reports whether a lock file is locked. It probes with a shared lock, so that concurrent probes do not
// mistake each other for an owner. It does not create the file, because the node may run as another user.
func IsLocked(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	free, err := disk.TryRLock(f)
	_ = fileLock{f}.Close() // nothing was written
	return err == nil && !free
}

// lockAll locks the first node folder and keeps `serve` away from a data folder. It fails with [ErrInUse] if any node is alive.
func lockAll(dir string) (io.Closer, error) {
	if len(lockedFolders(dir)) > 0 {
		return nil, ErrInUse
	}
	var held locks
	for _, name := range []string{serveLock, lockFile} {
		lock, err := tryLock(filepath.Join(dir, name))
		if errors.Is(err, errLocked) {
			err = ErrInUse
		}
		if err != nil {
			return nil, errors.Join(err, held.Close())
		}
		held = append(held, lock)
	}
	return held, nil
}

// locks is a set of locks that are released together.
type locks []io.Closer

func (l locks) Close() (err error) {
	for _, lock := range l {
		err = errors.Join(err, lock.Close())
	}
	return err
}

// tryLock retries every probeLockPoll for up to probeLockTimeout, because [IsLocked] may be holding the lock briefly.
const (
	probeLockTimeout = 2 * time.Second
	probeLockPoll    = 5 * time.Millisecond
)

// tryLock locks a lock file, or fails with errLocked. The lock is released by Close, or when the
// process ends for any reason.
func tryLock(path string) (io.Closer, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	free, err := disk.TryLock(f)
	deadline := time.Now().Add(probeLockTimeout)
	for err == nil && !free && !IsLocked(path) && time.Now().Before(deadline) {
		time.Sleep(probeLockPoll)
		free, err = disk.TryLock(f)
	}
	if err == nil && !free {
		err = errLocked
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return fileLock{f}, nil
}

type fileLock struct{ file *os.File }

// Close unlocks the file before closing it, because a child process that is starting shares the open file and would
// briefly keep it locked.
func (l fileLock) Close() error { return errors.Join(disk.Unlock(l.file), l.file.Close()) }
