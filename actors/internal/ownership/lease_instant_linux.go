package ownership

import (
	"time"

	"golang.org/x/sys/unix"
)

var process, processSinceBoot = time.Now(), sinceBoot()

// sinceBoot reads a clock that continues while the machine is suspended.
func sinceBoot() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &t)
	return time.Duration(t.Nano())
}

// suspended returns how long the machine was suspended since this process started, in whole
// seconds. If the process is paused after now was read, that time is included: it has passed too.
func suspended(now time.Time) time.Duration {
	return (sinceBoot() - processSinceBoot - now.Sub(process)).Round(time.Second)
}
