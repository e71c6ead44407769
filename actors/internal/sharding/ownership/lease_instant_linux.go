package ownership

import (
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

var process, processSinceBoot = time.Now(), sinceBoot()

// sinceBoot reads a clock that keeps running while the machine is suspended.
func sinceBoot() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &t)
	return time.Duration(t.Nano())
}

// suspended returns how long the machine has been suspended since this process started, in whole seconds. If the
// process was paused after the caller read now, that pause is included, since that time has also passed.
func suspended(now time.Time) time.Duration {
	last := lastReading.Load()
	if last == nil || !isSameMoment(now, last.at) {
		last = &instant{now, (sinceBoot() - processSinceBoot - now.Sub(process)).Round(time.Second)}
		lastReading.Store(last)
	}
	return last.suspended
}

// lastReading caches the last result of the suspended function, which avoids most system calls on a busy node.
var lastReading atomic.Pointer[instant]

// isSameMoment reports whether two times are within a millisecond of each other on both the monotonic clock and the
// wall clock. If so, the machine cannot have been suspended in between: a suspend advances the wall clock, and setting
// that clock back would take time on the monotonic clock.
func isSameMoment(a, b time.Time) bool {
	return a.Sub(b).Abs() < time.Millisecond && a.Round(0).Sub(b.Round(0)).Abs() < time.Millisecond
}
