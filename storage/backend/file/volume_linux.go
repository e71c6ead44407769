package file

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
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

// syncVolume syncs the whole volume v. dir is any directory on it, and unwritten is the number of dirty bytes that
// belong to the caller. It returns errSyncSeparately unless syncfs is known to be as reliable as syncing each file and
// other programs have little dirty data.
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
		// Estimate how many bytes this sync wrote. The system-wide counters of pending and written bytes both include
		// other disks, so use the smaller of the two.
		written := min(before.pending, after.written-before.written)
		foreignWrites.spend(written - unwritten)
	}
	if err != nil {
		return os.NewSyscallError("syncfs", err)
	}
	// Flush the disk's cache again, because on ext4 without a journal, syncfs writes the last metadata after its own
	// flush. Sync also fails if the file system was shut down after an error.
	return f.Sync()
}

// isRefusal reports whether err indicates that a sandbox blocked the system call. A sandbox may return any error, so
// isRefusal repeats the call with an invalid descriptor: a sandbox returns the same error again, whereas a failing disk
// does not.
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

// releaseReportsErrors reports whether syncfs returns all errors in the given Linux release. It has returned data
// errors since 5.8 and metadata errors since 5.17.
func releaseReportsErrors(release string) bool {
	var major, minor int
	_, err := fmt.Sscanf(release, "%d.%d", &major, &minor)
	return err == nil && slices.Compare([]int{major, minor}, []int{5, 17}) >= 0
}

// writeback holds the system-wide number of bytes waiting to be written to disk and already written.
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

// sumCounters returns the sum of the named counters in the contents of /proc/vmstat.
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

// writebackError returns any writeback error that occurred since f was opened. It is needed because syncfs omits errors
// that were already reported to another process.
func writebackError(f *os.File) error {
	wait := func(fd int) error { return unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WAIT_BEFORE) }
	err := wait(int(f.Fd()))
	if isRefusal(err, wait) {
		return f.Sync()
	}
	return os.NewSyscallError("sync_file_range", err)
}
