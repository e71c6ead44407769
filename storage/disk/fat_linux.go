package disk

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"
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

// TrimClusters frees the clusters that a power cut has left beyond the end of a file on FAT. Linux would otherwise make
// the disk read-only when the file grows. Space that was reserved since the disk was mounted is kept. Nobody may write to
// the file during the call.
func TrimClusters(f *os.File) error {
	var file unix.Stat_t
	if err := unix.Fstat(int(f.Fd()), &file); err != nil {
		return os.NewSyscallError("fstat", err)
	}
	if reserved := file.Blocks*512 - file.Size; reserved >= int64(file.Blksize) { //nolint:unconvert // the type depends on the architecture
		return nil
	}
	return f.Truncate(file.Size)
}

// NeedsFsck reports whether a path is on a FAT or exFAT disk that Linux has made read-only because it found damage. The
// path need not exist.
func NeedsFsck(path string) bool {
	var file unix.Stat_t
	for errors.Is(unix.Stat(path, &file), unix.ENOENT) && path != filepath.Dir(path) {
		path = filepath.Dir(path)
	}
	device := uint64(file.Dev) //nolint:unconvert // the type depends on the architecture
	mounts, _ := mountinfo.GetMounts(func(m *mountinfo.Info) (skip, stop bool) {
		return unix.Mkdev(uint32(m.Major), uint32(m.Minor)) != device, false
	})
	return slices.ContainsFunc(mounts, isDamagedFAT)
}

// isDamagedFAT relies on the kernel to change only the flag of the file system. The mount command also changes that of
// the mount.
func isDamagedFAT(m *mountinfo.Info) bool {
	isFAT := m.FSType == "vfat" || m.FSType == "msdos" || m.FSType == "exfat"
	return isFAT && strings.HasPrefix(m.VFSOptions, "ro") && strings.HasPrefix(m.Options, "rw")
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
