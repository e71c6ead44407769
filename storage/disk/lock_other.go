//go:build !unix || solaris || illumos || aix

package disk

import (
	"errors"
	"fmt"
	"os"
)

var errNoLocks = fmt.Errorf("process-scoped file locks are not available on this system: %w", errors.ErrUnsupported)

// Lock is not supported on this platform.
func Lock(*os.File) error { return errNoLocks }

// TryLock is not supported on this platform.
func TryLock(*os.File) (bool, error) { return false, errNoLocks }

// TryRLock is not supported on this platform.
func TryRLock(*os.File) (bool, error) { return false, errNoLocks }

// Unlock is not supported on this platform.
func Unlock(*os.File) error { return errNoLocks }

// TryLockByte is not supported on this platform.
func TryLockByte(*os.File, int64) (bool, error) { return false, errNoLocks }

// UnlockByte is not supported on this platform.
func UnlockByte(*os.File, int64) error { return errNoLocks }
