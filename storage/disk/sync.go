package disk

import (
	"os"
	"syscall"
)

// SyncDir syncs a folder, so that files created, renamed or removed in it survive a power loss.
// On FAT, that takes a sync of the whole file system.
func SyncDir(path string) error {
	// Without O_NONBLOCK, package os sets and clears that flag, with four system calls.
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := syncEntries(f); err != nil {
		return err
	}
	return f.Sync()
}
