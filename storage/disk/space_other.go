//go:build !linux && !darwin

package disk

import "errors"

// Space fails on this system.
func Space(string) (free, size float64, err error) { return 0, 0, errors.ErrUnsupported }
