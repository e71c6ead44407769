//go:build !unix || solaris || illumos || aix

package godwit

import (
	"errors"
	"os"
)

// Open does not work on these systems, so no journal has files.

func lock(string, int) (*os.File, error) { return nil, errors.ErrUnsupported }

func unlock(*os.File) {}
