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

func TestOnlyTheLastHolderOfAFreeLockHasExited(t *testing.T) {
	dir := t.TempDir()
	for range 2 { // the second node has a numbered folder
		running := must[*folderLock](t)(lockNodeFolder(dir, &EmbedConfig{}))
		defer running.Close()
		if hasExited(dir, running.name, running.holder.Incarnation) {
			t.Errorf("%s has exited while it holds its lock", running.name)
		}
	}
	ended := must[*folderLock](t)(lockNodeFolder(dir, &EmbedConfig{}))
	if err := ended.Close(); err != nil {
		t.Fatal(err)
	}
	if !hasExited(dir, ended.name, ended.holder.Incarnation) {
		t.Errorf("%s has not exited", ended.name)
	}
	if hasExited(dir, ended.name, "other") || hasExited(t.TempDir(), ended.name, ended.holder.Incarnation) {
		t.Error("a node of another data folder has exited")
	}
}
