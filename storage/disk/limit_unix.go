//go:build unix

package disk

import (
	"math"
	"syscall"
)

// OpenFileLimit returns the process's open file limit, or 0 if it is unknown.
func OpenFileLimit() int64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return 0
	}
	return int64(min(limit.Cur, math.MaxInt32))
}
