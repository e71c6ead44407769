//go:build !unix || solaris || illumos || aix

package journal

import (
	"errors"
	"os"
)

// Package godwit uses only in-memory journals on these systems.

func lock(string, int) (*os.File, error) { return nil, errors.ErrUnsupported }

func unlock(*os.File) {}
