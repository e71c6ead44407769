package errcode

import (
	"time"

	"godwit/transfer/backoff"
)

// Backoff limits.
const (
	firstBackoff = time.Second
	maxBackoff   = 5 * time.Minute
	// minBackoff prevents a tight loop if the jitter is small.
	minBackoff = 100 * time.Millisecond
)

// Backoff returns the delay after a number of consecutive failures. It multiplies the argument
// random, which is uniform in [0,1), by a limit that starts at 1 s and doubles up to 5 min. This
// full jitter keeps transfers that failed in the same outage from retrying at the same time.
func Backoff(failures int, random float64) time.Duration {
	bound := backoff.Delay(firstBackoff, maxBackoff, failures)
	wait := time.Duration(random * float64(bound))
	return min(max(wait, minBackoff), bound)
}
