//go:build !linux

package ownership

import "time"

var process = time.Now()

// suspended returns how far the wall clock is ahead of the monotonic clock since this process
// started. A wall clock that is set forward counts as suspension.
func suspended(now time.Time) time.Duration {
	return now.Round(0).Sub(process.Round(0)) - now.Sub(process)
}
