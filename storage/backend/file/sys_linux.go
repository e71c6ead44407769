package file

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// nonBlock is the open flag that prevents blocking on a pipe.
const nonBlock = unix.O_NONBLOCK

// openFile opens a file in the folder without following symlinks. A name without a slash cannot escape the folder, so
// openFile skips os.Root's path walk, which takes three times as many system calls.
func (f *folder) openFile(name string, flag int, perm fs.FileMode) (*os.File, error) {
	for {
		fd, err := unix.Openat(int(f.handle.Fd()), name, flag|unix.O_NOFOLLOW|unix.O_CLOEXEC, uint32(perm.Perm()))
		if err == nil {
			return os.NewFile(uintptr(fd), name), nil
		}
		if !errors.Is(err, unix.EINTR) {
			return nil, &fs.PathError{Op: "openat", Path: name, Err: err}
		}
	}
}

// setTimes sets the modification time of a file in the folder without following symlinks. It sets the access time to
// the current time, so that scratch disks don't purge the file as unused.
func (f *folder) setTimes(name string, modified time.Time) error {
	stamps := []unix.Timespec{unix.NsecToTimespec(time.Now().UnixNano()), unix.NsecToTimespec(modified.UnixNano())}
	for {
		err := unix.UtimesNanoAt(int(f.handle.Fd()), name, stamps, unix.AT_SYMLINK_NOFOLLOW)
		if !errors.Is(err, unix.EINTR) {
			return os.NewSyscallError("utimensat", err)
		}
	}
}

// duplicate returns a duplicate of f's descriptor, or nil on error.
func duplicate(f *os.File) *os.File {
	fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	return os.NewFile(uintptr(fd), f.Name())
}

// reserve allocates space for size bytes without changing the file's size. If the file system
// cannot do that, it does nothing.
func reserve(f *os.File, size int64) error {
	if size <= 0 {
		return nil
	}
	// On tmpfs, just check the free space. Calling fallocate would allocate every page before the first byte could be
	// written, and its only benefit would be to report a full disk early.
	var stat unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &stat) == nil && stat.Type == unix.TMPFS_MAGIC {
		if stat.Blocks > 0 && uint64(size) > stat.Bavail*uint64(stat.Bsize) {
			return os.NewSyscallError("fstatfs", unix.ENOSPC)
		}
		return nil
	}
	err := unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, 0, size)
	if errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) || errors.Is(err, unix.EFBIG) {
		return os.NewSyscallError("fallocate", err)
	}
	return nil
}

// isReserved reports whether at least size bytes are allocated for a file.
func isReserved(f *os.File, size int64) bool {
	var stat unix.Stat_t
	return unix.Fstat(int(f.Fd()), &stat) == nil && stat.Blocks*512 >= size
}

// hasHoles reports whether a file occupies less space than its size. That is also true of a compressed file.
func hasHoles(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && stat.Blocks*512+holeSize <= info.Size()
}

// startWriteback asks the system to begin writing a range, so that less is left to write when the
// object is synced. Errors are ignored, because nothing depends on it.
func startWriteback(f *os.File, offset, size int64) {
	_ = unix.SyncFileRange(int(f.Fd()), offset, size, unix.SYNC_FILE_RANGE_WRITE)
}

// cloneRange makes a range of f share the blocks of the same range of source, and reports whether that worked. It needs
// a file system such as XFS or Btrfs, and an offset that is a multiple of its block size.
func cloneRange(f, source *os.File, offset, size int64) bool {
	blocks := unix.FileCloneRange{Src_fd: int64(source.Fd()), Src_offset: uint64(offset), Src_length: uint64(size), Dest_offset: uint64(offset)}
	return unix.IoctlFileCloneRange(int(f.Fd()), &blocks) == nil
}

// renameNew renames a file within a folder. It returns fs.ErrExist if the new name exists.
func renameNew(f *folder, from, to string) error {
	fd := int(f.handle.Fd())
	return os.NewSyscallError("renameat2", unix.Renameat2(fd, from, fd, to, unix.RENAME_NOREPLACE))
}

// renameBetween renames a file, possibly into a different folder.
func renameBetween(from, to *objectFolder, replace bool) error {
	fromFD := int(from.handle.Fd())
	toFD := int(to.handle.Fd())
	if replace {
		return os.NewSyscallError("renameat", unix.Renameat(fromFD, from.base, toFD, to.base))
	}
	return os.NewSyscallError("renameat2", unix.Renameat2(fromFD, from.base, toFD, to.base, unix.RENAME_NOREPLACE))
}

// isUnsupported reports whether err may mean that the file system does not support the rename or
// link. Some use unusual errors for that: exFAT returns EPERM, and rclone mounts return EIO.
func isUnsupported(err error) bool {
	reasons := []error{errors.ErrUnsupported, unix.EINVAL, unix.EPERM, unix.EIO}
	return slices.ContainsFunc(reasons, func(reason error) bool { return errors.Is(err, reason) })
}

func setAttr(f *os.File, name, value string) error {
	return os.NewSyscallError("fsetxattr", unix.Fsetxattr(int(f.Fd()), name, []byte(value), 0))
}

// getAttr returns the value of an extended attribute, or "" if it is not set.
func getAttr(f *os.File, name string) (string, error) {
	value := make([]byte, maxName)
	n, err := unix.Fgetxattr(int(f.Fd()), name, value)
	switch {
	case errors.Is(err, unix.ENODATA), errors.Is(err, unix.ERANGE):
		return "", nil
	case err != nil:
		return "", os.NewSyscallError("fgetxattr", err)
	}
	return string(value[:n]), nil
}

// removeAttr removes an extended attribute if it is set.
func removeAttr(f *os.File, name string) { _ = unix.Fremovexattr(int(f.Fd()), name) }

// readDefaultACL returns the default ACL of a folder, or nil if it has none.
func readDefaultACL(folder string) []byte {
	const name = "system.posix_acl_default"
	size, err := unix.Getxattr(folder, name, nil)
	if err != nil {
		return nil
	}
	acl := make([]byte, size)
	if n, err := unix.Getxattr(folder, name, acl); err != nil || n != size {
		return nil
	}
	return acl
}

// mountOf returns a unique, never reused ID for the mount that contains f, or "" if the system provides none.
func mountOf(f *os.File) string {
	var stat unix.Statx_t
	err := unix.Statx(int(f.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_MNT_ID_UNIQUE, &stat)
	if err != nil || stat.Mask&unix.STATX_MNT_ID_UNIQUE == 0 {
		return ""
	}
	boot := bootID()
	if boot == "" {
		return ""
	}
	return fmt.Sprintf("%s/%x", boot, stat.Mnt_id)
}

// bootID returns a UUID that changes with each boot, or "" if it cannot be read.
func bootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return string(bytes.TrimSpace(id))
}
