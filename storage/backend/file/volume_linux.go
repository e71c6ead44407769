package file

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// maxForeign is how many bytes of other files a sync of a whole volume may have to wait for.
const maxForeign = 64 << 20

// volumeOf returns the volume of a file. File systems without a block device have the major number 0.
func volumeOf(info fs.FileInfo) volume {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok || unix.Major(uint64(stat.Dev)) == 0 { // the type of Dev depends on the architecture
		return 0
	}
	return volume(stat.Dev)
}

// syncVolume makes everything on a volume durable, given one of its directories and the number of
// bytes that the caller has written. It returns errSyncSeparately unless that is known to be as
// reliable as a sync of each file, and other programs have little data to write.
func syncVolume(v volume, dir string, unwritten int64) error {
	if !syncfsReportsErrors() {
		return errSyncSeparately
	}
	if all, known := unwrittenBytes(); !known || all > unwritten+maxForeign {
		return errSyncSeparately
	}
	f, err := os.OpenFile(dir, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return errSyncSeparately
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || volumeOf(info) != v || !hasReliableSyncfs(f) {
		return errSyncSeparately
	}
	err = unix.Syncfs(int(f.Fd()))
	if errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EPERM) { // a sandbox forbids the call
		return errSyncSeparately
	}
	if err != nil {
		return os.NewSyscallError("syncfs", err)
	}
	// Without a journal, ext4 writes the last metadata after it has flushed the disk's cache. This
	// call flushes the cache again. It also fails if the file system has shut down after an error.
	return f.Sync()
}

// hasReliableSyncfs reports whether f is on ext4 or XFS. Elsewhere syncfs may not reach the disk, as
// with FUSE, or may cost much more than fsync, as with Btrfs.
func hasReliableSyncfs(f *os.File) bool {
	var stat unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &stat) != nil {
		return false
	}
	return stat.Type == unix.EXT4_SUPER_MAGIC || stat.Type == unix.XFS_SUPER_MAGIC
}

var syncfsReportsErrors = sync.OnceValue(func() bool {
	var system unix.Utsname
	return unix.Uname(&system) == nil && releaseReportsErrors(unix.ByteSliceToString(system.Release[:]))
})

// releaseReportsErrors reports whether syncfs returns all errors in a release of Linux. It returns
// those of file content since 5.8, and those of metadata since 5.17.
func releaseReportsErrors(release string) bool {
	var major, minor int
	_, err := fmt.Sscanf(release, "%d.%d", &major, &minor)
	return err == nil && (major > 5 || (major == 5 && minor >= 17))
}

// unwrittenBytes returns how much the system has yet to write to all its disks. In a container,
// /proc/meminfo may count only the container's share.
func unwrittenBytes() (n int64, known bool) {
	counters, err := os.ReadFile("/proc/vmstat")
	if err != nil {
		return 0, false
	}
	pages, known := unwrittenPages(counters)
	return pages * int64(os.Getpagesize()), known
}

// unwrittenPages adds up the pages that are dirty or being written, given the text of /proc/vmstat.
func unwrittenPages(counters []byte) (sum int64, known bool) {
	for _, name := range []string{"\nnr_dirty ", "\nnr_writeback "} {
		_, rest, _ := bytes.Cut(counters, []byte(name))
		digits, _, _ := bytes.Cut(rest, []byte("\n"))
		pages, err := strconv.ParseInt(string(digits), 10, 64)
		if err != nil {
			return 0, false
		}
		sum += pages
	}
	return sum, true
}

// writebackError returns the error that has occurred in writing f to the disk since f was opened.
// Syncfs omits an earlier error if another process has been told about it.
func writebackError(f *os.File) error {
	err := unix.SyncFileRange(int(f.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WAIT_BEFORE)
	if errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EPERM) { // a sandbox forbids the call
		return f.Sync()
	}
	return os.NewSyscallError("sync_file_range", err)
}
