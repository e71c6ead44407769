//go:build !linux && !darwin

package disk

import (
	"errors"
	"os"
)

// PunchHole fails on this system.
func PunchHole(*os.File, int64, int64) error { return errors.ErrUnsupported }
