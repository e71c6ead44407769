//go:build !linux && !darwin

package disk

import (
	"errors"
	"os"
)

// PunchHole is not supported on this platform.
func PunchHole(*os.File, int64, int64) error { return errors.ErrUnsupported }
