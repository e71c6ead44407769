package disk

import (
	"os"
	"syscall"
)

// SyncDir syncs a folder, so that files created, renamed or removed in it survive a power loss.
// On FAT, that takes a sync of the whole file system.
func SyncDir(path string) error {
	// Passing O_NONBLOCK saves the four system calls that package os would otherwise make to set and clear that flag.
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
