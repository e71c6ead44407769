package disk

import (
	"os"

	"golang.org/x/sys/unix"
)

// IsFAT reports whether f is on FAT12, FAT16 or FAT32. It is false for exFAT.
func IsFAT(f *os.File) bool {
	// A file system without a block device has the major number 0. There, statfs may cost a request to a server.
	var file unix.Stat_t
	if unix.Fstat(int(f.Fd()), &file) != nil || unix.Major(uint64(file.Dev)) == 0 { //nolint:unconvert // the type depends on the architecture
		return false
	}
	var mount unix.Statfs_t
	return unix.Fstatfs(int(f.Fd()), &mount) == nil && mount.Type == unix.MSDOS_SUPER_MAGIC
}

// syncEntries completes the entries of a folder on FAT, and does nothing on other file systems.
//
// FAT keeps the size and the first cluster of a file in its folder entry. A rename creates an entry with both set to 0,
// and Linux fills them in when it writes the file's inode. A sync of the folder alone would therefore store an empty file.
//
// syncfs writes the old and the new entry together. An fsync of the file would write only the new one, so a power cut could
// leave two names that share their clusters, and removing either would destroy the other. chaos/cmd/powercut tests this.
func syncEntries(folder *os.File) error {
	if !IsFAT(folder) {
		return nil
	}
	return os.NewSyscallError("syncfs", unix.Syncfs(int(folder.Fd())))
}
