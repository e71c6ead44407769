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

// volumeOf returns the volume of a file. File systems without a block device have the major number 0.
func volumeOf(info fs.FileInfo) volume {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok || unix.Major(uint64(stat.Dev)) == 0 { // the type of Dev depends on the architecture
		return 0
	}
	return volume(stat.Dev)
}

// isInMemory reports whether f is on tmpfs.
func isInMemory(f *os.File) bool {
	var stat unix.Statfs_t
	return unix.Fstatfs(int(f.Fd()), &stat) == nil && stat.Type == unix.TMPFS_MAGIC
}

// syncVolume makes everything on a volume durable, given one of its directories and the number of
// bytes that the caller has written. It returns errSyncSeparately unless that is known to be as
// reliable as a sync of each file, and other programs have little data to write.
func syncVolume(v volume, dir string, unwritten int64) error {
	if !syncfsReportsErrors() {
		return errSyncSeparately
	}
	before, known := readWriteback()
	if !known || !foreignWrites.allows(before.pending-unwritten) {
		return errSyncSeparately
	}
	f, err := os.OpenFile(dir, os.O_RDONLY|unix.O_DIRECTORY|nonBlock, 0)
	if err != nil {
		return errSyncSeparately
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || volumeOf(info) != v || !hasReliableSyncfs(f) {
		return errSyncSeparately
	}
	err = unix.Syncfs(int(f.Fd()))
	if isRefusal(err, unix.Syncfs) {
		return errSyncSeparately
	}
	if after, known := readWriteback(); known {
		// Either figure alone would include more of what concerns other disks.
		written := min(before.pending, after.written-before.written)
		foreignWrites.spend(written - unwritten)
	}
	if err != nil {
		return os.NewSyscallError("syncfs", err)
	}
	// Without a journal, ext4 writes the last metadata after it has flushed the disk's cache. This
	// call flushes the cache again. It also fails if the file system has shut down after an error.
	return f.Sync()
}

// isRefusal reports whether a system call has failed with err because a sandbox forbids it. A sandbox may choose any
// error, but unlike a disk it also returns that error for an invalid descriptor.
func isRefusal(err error, call func(fd int) error) bool {
	if err == nil {
		return false
	}
	return errors.Is(err, unix.ENOSYS) || errors.Is(err, fs.ErrPermission) || errors.Is(call(-1), err)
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

// writeback has the bytes that the system has yet to write to all its disks, and those that it has written.
type writeback struct{ pending, written int64 }

// readWriteback reads /proc/vmstat. In a container, /proc/meminfo may count only the container's share.
func readWriteback() (w writeback, known bool) {
	fd, err := unix.Open("/proc/vmstat", unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return w, false
	}
	defer func() { _ = unix.Close(fd) }()
	counters := make([]byte, 4<<10) // the relevant counters are within the first 2 KiB
	n, err := unix.Read(fd, counters)
	if err != nil {
		return w, false
	}
	counters = counters[:bytes.LastIndexByte(counters[:n], '\n')+1]
	pending, hasPending := sumCounters(counters, "nr_dirty", "nr_writeback")
	written, hasWritten := sumCounters(counters, "nr_written")
	pageSize := int64(os.Getpagesize())
	return writeback{pending * pageSize, written * pageSize}, hasPending && hasWritten
}

// sumCounters adds up some counters, given the text of /proc/vmstat.
func sumCounters(counters []byte, names ...string) (sum int64, known bool) {
	for _, name := range names {
		_, rest, _ := bytes.Cut(counters, []byte("\n"+name+" "))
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
	wait := func(fd int) error { return unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WAIT_BEFORE) }
	err := wait(int(f.Fd()))
	if isRefusal(err, wait) {
		return f.Sync()
	}
	return os.NewSyscallError("sync_file_range", err)
}
