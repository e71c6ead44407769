//go:build !linux && !darwin

package congestion

import "errors"

func readStats(int) (Stats, error) { return Stats{}, errors.ErrUnsupported }
