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
	// Skip file systems that have no block device (major number 0), because statfs on them may require a network
	// request.
	var file unix.Stat_t
	if unix.Fstat(int(f.Fd()), &file) != nil || unix.Major(uint64(file.Dev)) == 0 { //nolint:unconvert // the type depends on the architecture
		return false
	}
	var mount unix.Statfs_t
	return unix.Fstatfs(int(f.Fd()), &mount) == nil && mount.Type == unix.MSDOS_SUPER_MAGIC
}

// TrimClusters frees any clusters that a power failure left beyond the end of a file on FAT. Otherwise Linux would
// remount the disk read-only when the file grows. Space reserved since the disk was mounted is kept. The file must not
// be written during the call.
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

// isDamagedFAT reports whether the kernel has made a FAT file system read-only because of an error. In that case the
// file system is flagged read-only while its mount is still read-write, whereas the mount command would change both.
func isDamagedFAT(m *mountinfo.Info) bool {
	isFAT := slices.Contains([]string{"vfat", "msdos", "exfat"}, m.FSType)
	remountedReadOnly := strings.HasPrefix(m.VFSOptions, "ro") && strings.HasPrefix(m.Options, "rw")
	return isFAT && remountedReadOnly
}

// syncEntries flushes a folder's entries on FAT, and does nothing on other file systems.
//
// FAT stores a file's size and first cluster in its folder entry. A rename creates an entry with both set to 0, and
// Linux fills them in when it writes the file's inode. Syncing only the folder would therefore persist an empty file.
//
// syncfs writes the old and new entries together. An fsync of the file would write only the new one, so a power failure
// could leave two names that share clusters, and removing either would destroy the other. chaos/cmd/powercut tests
// this.
func syncEntries(folder *os.File) error {
	if !IsFAT(folder) {
		return nil
	}
	return os.NewSyscallError("syncfs", unix.Syncfs(int(folder.Fd())))
}
