package node

import (
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"godwit/internal/retry"
	"godwit/storage/disk"
)

const (
	// A lock that another process holds briefly is tried every sharedLockPoll, for about sharedLockTimeout.
	sharedLockTimeout = 5 * time.Second
	sharedLockPoll    = 2 * time.Millisecond
	// turnLockTimeout is how long a process may hold the lock of a rate limit before it is taken to be suspended.
	turnLockTimeout = 100 * time.Millisecond
)

// sharedLocks are the named locks of the processes on a data folder. Each is a byte of one empty file, chosen by a hash
// of the name, so they need no space and end with their process. sharedLocks implements [hostgate.Siblings].
type sharedLocks struct {
	file *os.File
	// held has the names that this process has locked, because the system excludes only other processes.
	held sync.Map
}

func openSharedLocks(dataDir string) (*sharedLocks, error) {
	f, err := os.OpenFile(filepath.Join(dataDir, nodesFolder, "locks"), os.O_RDWR|os.O_CREATE, 0o600)
	return &sharedLocks{file: f}, err
}

// TryLock implements [hostgate.Siblings]. If the file system has no such locks, it excludes only this process.
func (l *sharedLocks) TryLock(name string) (unlock func()) {
	if _, isHeld := l.held.LoadOrStore(name, nil); isHeld {
		return nil
	}
	offset := int64(xxhash.Sum64String(name) >> 2)
	if free, err := disk.TryLockByte(l.file, offset); !free && err == nil {
		l.held.Delete(name)
		return nil
	}
	return func() {
		_ = disk.UnlockByte(l.file, offset) // fails only if the lock was never taken, or the file is closed
		l.held.Delete(name)
	}
}

// Lock implements [actors.Siblings].
func (l *sharedLocks) Lock(ctx context.Context, name string) (unlock func(), err error) {
	for range sharedLockTimeout / sharedLockPoll {
		if unlock := l.TryLock(name); unlock != nil {
			return unlock, nil
		}
		if err := retry.Sleep(ctx, sharedLockPoll); err != nil {
			return nil, err
		}
	}
	return nil, errLocked
}

// TakeTurn implements [hostgate.Siblings]. The start of the last interval is kept in a file, because it must outlast a
// command that sends one request and exits. If that file cannot be used, each process keeps to the limit separately.
func (l *sharedLocks) TakeTurn(name string, interval time.Duration) (retry time.Time) {
	path := filepath.Join(filepath.Dir(l.file.Name()), fmt.Sprintf("rate-%x", xxhash.Sum64String(name)))
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return time.Time{}
	}
	defer func() { _ = f.Close() }() // releases the lock
	free, _ := disk.TryLock(f)
	var last [8]byte
	_, _ = f.ReadAt(last[:], 0) // a new file is empty
	now := time.Now()
	left := time.Unix(0, int64(binary.BigEndian.Uint64(last[:]))).Add(interval).Sub(now)
	switch {
	case left > 0 && left <= interval: // more would mean that the clock was set back
		return now.Add(left)
	case !free && left.Abs() < turnLockTimeout:
		return now.Add(sharedLockPoll)
	}
	start := now.Add(max(min(left, 0), -time.Millisecond)) // a late timer does not lower the rate
	_, _ = f.WriteAt(binary.BigEndian.AppendUint64(nil, uint64(start.UnixNano())), 0)
	return time.Time{}
}
