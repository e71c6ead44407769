//go:build history

package node

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// monotonic reads, in nanoseconds, a clock that all processes of a machine share and that cannot be
// set.
func monotonic() int64 {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &t); err != nil {
		panic(fmt.Errorf("read monotonic clock: %w", err))
	}
	return t.Nano()
}
