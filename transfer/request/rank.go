package request

import "time"

// Offset returns the duration that [Rank] adds to the creation time for priority p. An unknown priority counts as the
// default.
func Offset(p Priority) time.Duration {
	switch p {
	case PriorityHigh:
		return -50 * 365 * 24 * time.Hour // longer than any transfer can wait
	case PriorityLow:
		return 30 * time.Minute
	}
	return 10 * time.Minute
}

// Rank returns the sort key of a waiting transfer; the earliest key runs first. A high-priority
// transfer precedes transfers of any age. A low-priority transfer ranks like a default-priority
// transfer created 20 minutes later.
func Rank(p Priority, created time.Time) time.Time { return created.Add(Offset(p)) }
