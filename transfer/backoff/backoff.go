// Package backoff implements exponential backoff.
package backoff

import (
	"math"
	"time"
)

// NoLimit is the longest delay for callers that limit their attempts instead.
const NoLimit = time.Duration(math.MaxInt64)

// Delay returns the delay after an attempt, which counts from 1. The delay starts at first, and doubles with each
// further attempt up to longest.
func Delay(first, longest time.Duration, attempt int) time.Duration {
	doublings := max(attempt-1, 0)
	if first > longest>>doublings {
		return longest
	}
	return first << doublings
}
