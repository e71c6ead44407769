// Package backoff implements exponential backoff.
package backoff

import (
	"math"
	"time"
)

// NoLimit disables the delay cap, for callers that limit the number of attempts instead.
const NoLimit = time.Duration(math.MaxInt64)

// Delay returns the delay after the given attempt, numbered from 1. The delay starts at first and doubles with each
// attempt, up to longest.
func Delay(first, longest time.Duration, attempt int) time.Duration {
	doublings := max(attempt-1, 0)
	if first > longest>>doublings {
		return longest
	}
	return first << doublings
}
