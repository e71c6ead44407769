//go:build unix && !solaris && !illumos && !aix

package disk

import (
	"cmp"
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// Lock waits for the exclusive lock on f. The lock is released by [Unlock], by f.Close, or when the
// process exits.
func Lock(f *os.File) error { return flock(f, unix.LOCK_EX) }

// TryLock tries to take an exclusive lock on f and reports whether it succeeded.
func TryLock(f *os.File) (bool, error) { return tryFlock(f, unix.LOCK_EX) }

// TryRLock tries to take a shared lock on f and reports whether it succeeded.
func TryRLock(f *os.File) (bool, error) { return tryFlock(f, unix.LOCK_SH) }

func tryFlock(f *os.File, how int) (bool, error) {
	err := flock(f, how|unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) {
		return false, nil
	}
	return err == nil, os.NewSyscallError("flock", err)
}

// Unlock releases the lock on f.
func Unlock(f *os.File) error { return flock(f, unix.LOCK_UN) }

// flock applies the lock operation how to f. It keeps the descriptor valid while it waits, even if
// f is closed meanwhile.
func flock(f *os.File, how int) error {
	conn, err := f.SyscallConn()
	if err != nil {
		return err
	}
	var locked error
	err = conn.Control(func(fd uintptr) {
		for {
			if locked = unix.Flock(int(fd), how); locked != unix.EINTR {
				return
			}
		}
	})
	return cmp.Or(err, locked)
}
