//go:build !unix || solaris || illumos || aix

package disk

import (
	"errors"
	"fmt"
	"os"
)

var errNoLocks = fmt.Errorf("process-scoped file locks are not available on this system: %w", errors.ErrUnsupported)

// Lock is not available here.
func Lock(*os.File) error { return errNoLocks }

// TryLock is not available here.
func TryLock(*os.File) (bool, error) { return false, errNoLocks }

// TryRLock is not available here.
func TryRLock(*os.File) (bool, error) { return false, errNoLocks }

// Unlock is not available here.
func Unlock(*os.File) error { return errNoLocks }
