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

// Backoff returns the delay after the given number of consecutive failures. random must be uniform in [0,1), and scales
// a limit that starts at one second and doubles up to five minutes. This "full jitter" keeps transfers that failed in
// the same outage from retrying at the same time.
func Backoff(failures int, random float64) time.Duration {
	bound := backoff.Delay(firstBackoff, maxBackoff, failures)
	wait := time.Duration(random * float64(bound))
	return min(max(wait, minBackoff), bound)
}
