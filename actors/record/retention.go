package record

import (
	"time"

	"godwit/transfer"
)

// Wall clocks can be set to any time, even to a wrong year, and a time in a record is written with
// one wall clock and read with another. This file converts recorded times to the monotonic clock of
// this process, which is never set.

const (
	// OverdueGrace is how long a record is kept if it has already expired when a node first sees
	// it. The clock may be wrong, and the delay gives users time to correct it. The delay is less
	// than a day, so that nodes that restart daily still delete their records.
	OverdueGrace = 12 * time.Hour
	// maxWait is longer than any backoff of a transfer or task.
	maxWait = 25 * time.Hour
	// clockTolerance is by how much the clock of another node may lengthen a backoff.
	clockTolerance = 10 * time.Second
)

// Retention is how long ended transfers, groups and tasks are kept. Overdue applies instead of
// Period to records that have already expired when they are first seen.
type Retention struct{ Period, Overdue time.Duration }

// Expiry is the time until which an ended record is kept. The zero value is ready to use.
type Expiry struct {
	finished, due time.Time
}

// At returns when the record is deleted, by the monotonic clock. The time is set when the end is
// first seen, and later changes of the wall clock do not affect it.
func (e *Expiry) At(finished, now time.Time, k Retention) time.Time {
	if e.due.IsZero() || !e.finished.Equal(finished) {
		e.finished = finished
		e.due = expiryFrom(finished, now, k)
	}
	return e.due
}

// ExpiryAt returns an expiry whose time was set earlier.
func ExpiryAt(finished, due time.Time) *Expiry { return &Expiry{finished: finished, due: due} }

// Finished returns the end time that was last passed to At.
func (e *Expiry) Finished() time.Time { return e.finished }

// expiryFrom returns the expiry time of a record that is first seen now. An end time in the future
// is treated as now.
func expiryFrom(finished, now time.Time, k Retention) time.Time {
	left := finished.Add(k.Period).Sub(now)
	if left <= 0 {
		left = k.Overdue
	}
	return now.Add(min(left, k.Period))
}

// monotonic converts a future time from a record to this process's monotonic clock. Other times do
// not change.
func monotonic(at, now time.Time) time.Time {
	if !at.After(now) {
		return at
	}
	return now.Add(at.Sub(now))
}

// MonotonicWait is like monotonic, for the end of a backoff in a record that was written at a time. An end
// beyond the longest backoff was written with a wrong clock, and is treated as past.
func MonotonicWait(at, written, now time.Time) time.Time {
	if at.Sub(now) > maxWait {
		return time.Time{}
	}
	// If the clock of the previous owner is an hour ahead, its backoff of a second would last an hour here.
	if at.After(now) && written.Sub(now) > clockTolerance {
		return now
	}
	return monotonic(at, now)
}

// UseMonotonicClock converts the future times of a recorded state to the monotonic clock.
func UseMonotonicClock(s *transfer.State, now time.Time) {
	s.NotBefore = MonotonicWait(s.NotBefore, s.Updated, now)
	s.AttentionDeadline = monotonic(s.AttentionDeadline, now)
}
