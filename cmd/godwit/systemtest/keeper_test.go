//go:build integration || race

package systemtest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"godwit/storage/disk"
)

// killWorker kills the processes that run nodes on a data folder, and waits until they have ended.
func killWorker(t *testing.T, dataDir string) {
	t.Helper()
	others, _ := filepath.Glob(filepath.Join(dataDir, "nodes", "*", "node.lock"))
	for _, path := range append(others, filepath.Join(dataDir, "node.lock")) {
		killHolder(t, path)
	}
}

func killHolder(t *testing.T, path string) {
	t.Helper()
	lock, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return // no node has run
	}
	defer lock.Close()
	// A killed process leaves its id in the file, and another process may have that id by now.
	if free, err := disk.TryLock(lock); free || err != nil {
		_ = disk.Unlock(lock)
		return
	}
	var holder struct{ PID int }
	if json.NewDecoder(lock).Decode(&holder) == nil && holder.PID > 0 {
		if worker, err := os.FindProcess(holder.PID); err == nil {
			_ = worker.Kill()
		}
	}
	if err := disk.Lock(lock); err != nil {
		t.Fatal(err)
	}
	_ = disk.Unlock(lock) // a child process that is being started would keep the lock
}
