//go:build unix

package node

import (
	"path/filepath"
	"syscall"
	"testing"
)

func TestClosedLockIsNotKeptByAChild(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), lockFile)
	for range 2 {
		lock, err := tryLock(path)
		if err != nil {
			t.Fatal(err)
		}
		// A child has such a copy between fork and exec.
		inherited, err := syscall.Dup(int(lock.(fileLock).file.Fd()))
		if err != nil {
			t.Fatal(err)
		}
		defer syscall.Close(inherited)
		if err := lock.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
