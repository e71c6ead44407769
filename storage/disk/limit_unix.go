//go:build unix

package disk

import (
	"math"
	"syscall"
)

// OpenFileLimit returns how many files the process may have open, and 0 if that is unknown.
func OpenFileLimit() int64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return 0
	}
	return int64(min(limit.Cur, math.MaxInt32))
}
