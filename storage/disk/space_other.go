//go:build !linux && !darwin

package disk

import "errors"

// Space is not supported on this platform.
func Space(string) (free, size float64, err error) { return 0, 0, errors.ErrUnsupported }
