package disk

import (
	"errors"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// Mount uniquely identifies a file system among those currently mounted.
type Mount struct {
	device uint64
	// number is the mount ID. Since Linux 6.8, it is never reused.
	number uint64
}

// Equal reports whether m and o are the same mount.
func (m Mount) Equal(o Mount) bool { return m == o }

// MountOf returns the mount that contains path. It makes a single system call.
func MountOf(path string) (Mount, error) {
	m, _, err := statMount(path)
	return m, err
}

// MountAt returns the mount at path and reports whether path is a mount point. It triggers automounting.
func MountAt(path string) (m Mount, mounted bool, err error) {
	m, stat, err := statMount(path)
	if errors.Is(err, unix.ENOENT) {
		return m, false, err
	}
	if err != nil || stat.Attributes_mask&unix.STATX_ATTR_MOUNT_ROOT == 0 {
		mounted, err = mountinfo.Mounted(path) // fallback: takes ten or more system calls
		return m, mounted, err
	}
	return m, stat.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0, nil
}

func statMount(path string) (m Mount, stat unix.Statx_t, err error) {
	err = unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, unix.STATX_MNT_ID_UNIQUE, &stat)
	return Mount{unix.Mkdev(stat.Dev_major, stat.Dev_minor), stat.Mnt_id}, stat, err
}
