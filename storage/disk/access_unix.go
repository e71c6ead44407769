//go:build unix

package disk

import (
	"golang.org/x/sys/unix"

	"godwit/storage"
)

// IsReadOnly reports whether this process is known to lack write access to a folder.
func IsReadOnly(folder string) bool {
	err := unix.Faccessat(unix.AT_FDCWD, folder, unix.W_OK, unix.AT_EACCESS)
	return err != nil && KindOf(err, "") == storage.ErrDenied
}
