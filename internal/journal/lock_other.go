//go:build !unix || solaris || illumos || aix

package journal

import (
	"errors"
	"os"
)

// lock is unsupported on this platform, where journals are kept only in memory.
func lock(string, int) (*os.File, error) { return nil, errors.ErrUnsupported }

func unlock(*os.File) {}
