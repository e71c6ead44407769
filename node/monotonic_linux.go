//go:build history

package node

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// monotonic returns the system-wide monotonic clock in nanoseconds. All processes on a machine share it, and it cannot
// be set.
func monotonic() int64 {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &t); err != nil {
		panic(fmt.Errorf("read monotonic clock: %w", err))
	}
	return t.Nano()
}
