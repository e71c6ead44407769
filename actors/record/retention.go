package record

import (
	"time"

	"godwit/transfer"
	"godwit/transfer/clock"
)

// Wall clocks can be set to any time, even the wrong year, and a timestamp may be written by one node and read by
// another. This file converts stored times to this process's monotonic clock, which never jumps.

const (
	// OverdueGrace is how long a record is kept if it has already expired when a node first sees
	// it. The clock may be wrong, and the delay gives users time to correct it. The delay is less
	// than a day, so that nodes that restart daily still delete their records.
	OverdueGrace = 12 * time.Hour
	// maxWait is an upper bound on the backoff of any transfer or task.
	maxWait = 25 * time.Hour
	// clockTolerance is the maximum time that another node's clock skew may add to a backoff.
	clockTolerance = 10 * time.Second
)

// Retention is how long finished transfers, groups and tasks are kept. Overdue applies instead of Period to records
// that are already expired when first seen.
type Retention struct{ Period, Overdue time.Duration }

// Expiry tracks when a finished record expires. The zero value is ready to use.
type Expiry struct {
	finished, due time.Time
}

// At returns the record's deletion time on the monotonic clock. The result is computed once per finish time, so later
// wall clock changes do not affect it.
func (e *Expiry) At(finished, now time.Time, k Retention) time.Time {
	if e.due.IsZero() || !e.finished.Equal(finished) {
		e.finished = finished
		e.due = expiryFrom(finished, now, k)
	}
	return e.due
}

// ExpiryAt returns an Expiry with a previously computed deletion time.
func ExpiryAt(finished, due time.Time) *Expiry { return &Expiry{finished: finished, due: due} }

// Finished returns the finish time from which the expiry was computed.
func (e *Expiry) Finished() time.Time { return e.finished }

// expiryFrom computes the expiry time for a record that is seen for the first time. A finish time in the future, or from
// a clock that was not set, is treated as now.
func expiryFrom(finished, now time.Time, k Retention) time.Time {
	left := finished.Add(k.Period).Sub(now)
	if clock.WasUnset(finished, now) {
		left = k.Period
	} else if left <= 0 {
		left = k.Overdue
	}
	return now.Add(min(left, k.Period))
}

// monotonic converts a future time read from a record to this process's monotonic clock. Past times are returned
// unchanged.
func monotonic(at, now time.Time) time.Time {
	if !at.After(now) {
		return at
	}
	return now.Add(at.Sub(now))
}

// MonotonicWait is like monotonic, but for a backoff deadline in a record that was saved at the given time. A deadline
// beyond the longest possible backoff must come from an incorrect clock, and is treated as having passed.
func MonotonicWait(at, written, now time.Time) time.Time {
	if at.Sub(now) > maxWait {
		return time.Time{}
	}
	// Allow for clock skew: if the previous owner's clock is an hour ahead, its one-second backoff would otherwise last
	// an hour here.
	if at.After(now) && written.Sub(now) > clockTolerance {
		return now
	}
	return monotonic(at, now)
}

// UseMonotonicClock converts the future times in a stored state to the monotonic clock.
func UseMonotonicClock(s *transfer.State, now time.Time) {
	s.NotBefore = MonotonicWait(s.NotBefore, s.Updated, now)
	s.AttentionDeadline = monotonic(s.AttentionDeadline, now)
}
