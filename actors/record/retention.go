package record

import (
	"time"

	"godwit/transfer"
)

// Wall clocks get set: right, wrong, and to another year. What a record says of
// time was written by some wall clock, and is read by another. Here it is made
// into times that keep to the monotonic clock of this process, which is never set.

const (
	// OverdueGrace is how long a record is kept that has already expired when it is first seen:
	// the clock may be wrong, and users have this time to correct it. It is less than a day, so
	// that nodes which restart every day also delete their records.
	OverdueGrace = 12 * time.Hour
	// maxWait is longer than any backoff of a transfer or task.
	maxWait = 25 * time.Hour
)

// Retention is how long ended transfers, groups and tasks are kept, and Overdue how long those
// that have already expired when they are first seen.
type Retention struct{ Period, Overdue time.Duration }

// Expiry is until when something is kept after its end. Its zero value is ready.
type Expiry struct {
	finished, due time.Time
}

// At returns when it is deleted, by the monotonic clock. The time is set when the end is first
// seen, and later changes of the wall clock do not affect it.
func (e *Expiry) At(finished, now time.Time, k Retention) time.Time {
	if e.due.IsZero() || !e.finished.Equal(finished) {
		e.finished, e.due = finished, expiryFrom(finished, now, k)
	}
	return e.due
}

// Finished returns the end for which At was last called.
func (e *Expiry) Finished() time.Time { return e.finished }

// expiryFrom returns until when something is kept that is first seen now. An end in the future
// counts as now.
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

// MonotonicWait is monotonic for the end of a backoff. If it is further away than any backoff, it
// was written by a wrong clock, and is over.
func MonotonicWait(at, now time.Time) time.Time {
	if at.Sub(now) > maxWait {
		return time.Time{}
	}
	return monotonic(at, now)
}

// UseMonotonicClock converts the future times of a recorded state to the monotonic clock.
func UseMonotonicClock(s *transfer.State, now time.Time) {
	s.NotBefore = MonotonicWait(s.NotBefore, now)
	s.AttentionDeadline = monotonic(s.AttentionDeadline, now)
}
