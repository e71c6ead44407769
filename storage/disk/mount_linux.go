package disk

import (
	"errors"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// Mount tells a mounted file system from the others that are mounted at the same time.
type Mount struct {
	device uint64
	// number is never used again since Linux 6.8.
	number uint64
}

// Equal reports whether two paths have been on the same mount.
func (m Mount) Equal(o Mount) bool { return m == o }

// MountOf returns the mount that holds a path, with one system call.
func MountOf(path string) (Mount, error) {
	m, _, err := statMount(path)
	return m, err
}

// MountAt reports whether a file system is mounted at a path, and which. It makes an automounter mount the path.
func MountAt(path string) (m Mount, mounted bool, err error) {
	m, stat, err := statMount(path)
	if errors.Is(err, unix.ENOENT) {
		return m, false, err
	}
	if err != nil || stat.Attributes_mask&unix.STATX_ATTR_MOUNT_ROOT == 0 {
		mounted, err = mountinfo.Mounted(path) // it takes ten system calls or more
		return m, mounted, err
	}
	return m, stat.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0, nil
}

func statMount(path string) (m Mount, stat unix.Statx_t, err error) {
	err = unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, unix.STATX_MNT_ID_UNIQUE, &stat)
	return Mount{unix.Mkdev(stat.Dev_major, stat.Dev_minor), stat.Mnt_id}, stat, err
}
