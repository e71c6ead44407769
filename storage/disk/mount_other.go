//go:build !linux

package disk

import (
	"io/fs"
	"os"

	"github.com/moby/sys/mountinfo"
)

// Mount identifies a mounted file system by one of its files.
type Mount struct{ file fs.FileInfo }

// Equal reports whether m and o are known to be the same mount.
func (m Mount) Equal(o Mount) bool { return os.SameFile(m.file, o.file) }

// MountOf returns the mount that contains path. It makes a single system call.
func MountOf(path string) (Mount, error) {
	info, err := os.Stat(path)
	return Mount{info}, err
}

// MountAt reports whether a file system is mounted at a path.
func MountAt(path string) (m Mount, mounted bool, err error) {
	mounted, err = mountinfo.Mounted(path)
	return m, mounted, err
}

// UUID returns "", because file system UUIDs are supported only on Linux.
func (Mount) UUID(string) string { return "" }
