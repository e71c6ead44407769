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
// seconds. The result includes any pause of the process after now was read, since that time has
// also passed.
func suspended(now time.Time) time.Duration {
	return (sinceBoot() - processSinceBoot - now.Sub(process)).Round(time.Second)
}
