package request

import "time"

// Offset returns what a priority adds to the time of creation in Rank. An unknown priority counts
// as the default.
func Offset(p Priority) time.Duration {
	switch p {
	case PriorityHigh:
		return -50 * 365 * 24 * time.Hour // more than any transfer waits
	case PriorityLow:
		return 30 * time.Minute
	}
	return 10 * time.Minute
}

// Rank returns the key for the order of waiting transfers: the earliest runs first. High priority
// precedes transfers of any age. Low priority counts as the default priority of a transfer that
// was created 20 minutes later.
func Rank(p Priority, created time.Time) time.Time { return created.Add(Offset(p)) }
