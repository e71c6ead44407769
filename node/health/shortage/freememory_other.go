//go:build !linux

package shortage

import "errors"

func freeMemory() (float64, error) { return 0, errors.ErrUnsupported }
