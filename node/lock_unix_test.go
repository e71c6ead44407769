//go:build unix

package node

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"godwit/storage/disk"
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

func TestProbeIsNotTakenForAService(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		probe, err := os.Create(filepath.Join(dir, serveLock))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := disk.TryRLock(probe); err != nil {
			t.Fatal(err)
		}
		if serviceRuns(dir) {
			t.Error("a probe counts as a service")
		}
		time.AfterFunc(probeLockTimeout/2, func() { _ = fileLock{probe}.Close() })
		lock, err := lockDataDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer lock.Close()
		if !serviceRuns(dir) {
			t.Error("the service was not found")
		}
	})
}
