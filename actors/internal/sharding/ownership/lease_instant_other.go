//go:build !linux

package ownership

import "time"

var process = time.Now()

// suspended returns how much more the wall clock has advanced than the monotonic clock since this process started.
// Setting the wall clock forward therefore looks like a suspend.
func suspended(now time.Time) time.Duration {
	return now.Round(0).Sub(process.Round(0)) - now.Sub(process)
}
