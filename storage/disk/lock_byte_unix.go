//go:build unix && !solaris && !illumos && !aix

package disk

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// TryLockByte tries to lock one byte of f, which may lie beyond its end, and reports whether it succeeded. One file can
// thus hold many locks. They exclude other processes, but not other callers with the same f.
func TryLockByte(f *os.File, offset int64) (bool, error) {
	err := unix.FcntlFlock(f.Fd(), setLock, &unix.Flock_t{Type: unix.F_WRLCK, Start: offset, Len: 1})
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EACCES) {
		return false, nil
	}
	return err == nil, os.NewSyscallError("fcntl", err)
}

// UnlockByte releases a lock taken by [TryLockByte].
func UnlockByte(f *os.File, offset int64) error {
	return unix.FcntlFlock(f.Fd(), setLock, &unix.Flock_t{Type: unix.F_UNLCK, Start: offset, Len: 1})
}
