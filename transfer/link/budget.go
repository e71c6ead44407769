package link

import (
	"slices"
	"time"
)

// Period is the interval at which a data budget resets.
type Period string

// Period values.
const (
	Day   Period = "day"
	Month Period = "month"
)

// Budget limits the bytes in each period. The zero Budget has no limit.
type Budget struct {
	Bytes  int64
	Period Period
	// FirstDay is the day of the month on which a monthly period begins. In a month without that
	// day, the period begins on the last day.
	FirstDay int
	// Reserve is the percentage of the budget that only transfers with the cost policy ALWAYS may
	// use.
	Reserve int
}

// Limited reports whether there is a limit.
func (b Budget) Limited() bool { return b.Bytes > 0 }

// unreserved returns the number of bytes in the budget that any transfer may use, that is, excluding the reserve for
// the cost policy ALWAYS.
func (b Budget) unreserved() int64 { return b.Bytes - b.Bytes/100*int64(b.Reserve) }

// Bounds returns the start and the end of the period that contains now, in now's location.
func (b Budget) Bounds(now time.Time) (start, end time.Time) {
	year, month, day := now.Date()
	if b.Period == Day {
		return clockTime(now.Location(), year, month, day, 0), clockTime(now.Location(), year, month, day+1, 0)
	}
	if start = b.periodStart(now, month); start.After(now) {
		return b.periodStart(now, month-1), start
	}
	return start, b.periodStart(now, month+1)
}

// Current returns the bounds of the period that is charged at time now. If the clock was set back, that remains the
// most recent period of u, so that the step grants no second budget. The exception is a return from a leap forward,
// which would otherwise block the link until the mistaken date.
func (b Budget) Current(u Usage, now time.Time) (start, end time.Time) {
	start, end = b.Bounds(now)
	if len(u) == 0 || u[0].Start.Before(end) {
		return start, end
	}
	returned := u[0].Start.After(end) && slices.ContainsFunc(u, func(p PeriodUsage) bool { return p.Start.Before(end) })
	if returned {
		return start, end
	}
	return b.Bounds(u[0].Start.In(now.Location()))
}

// periodStart returns the start of the budget period that begins in the given month of the current year.
func (b Budget) periodStart(now time.Time, month time.Month) time.Time {
	first := time.Date(now.Year(), month, 1, 0, 0, 0, 0, time.UTC)
	day := min(max(b.FirstDay, 1), daysIn(first.Year(), first.Month()))
	return clockTime(now.Location(), first.Year(), first.Month(), day, 0)
}

// Usage holds the number of bytes used in recent budget periods, most recently added first. Periods are keyed by start
// time, so usage is still attributed correctly if the clock is set forward and then back.
type Usage []PeriodUsage

// PeriodUsage is the number of bytes used in one period.
type PeriodUsage struct {
	Start time.Time `record:"start"`
	Bytes int64     `record:"bytes"`
}

// maxUsage is the maximum number of periods kept in a Usage.
const maxUsage = 13

// Bytes returns the bytes used in the period that begins at start.
func (u Usage) Bytes(start time.Time) int64 {
	for _, period := range u {
		if period.Start.Equal(start) {
			return period.Bytes
		}
	}
	return 0
}

// Add returns the usage with n more bytes in the period that begins at start.
func (u Usage) Add(start time.Time, n int64) Usage {
	out := slices.Clone(u)
	i := slices.IndexFunc(out, func(period PeriodUsage) bool { return period.Start.Equal(start) })
	if i < 0 {
		// Keep the newest period first.
		out = slices.Insert(out[:min(len(out), maxUsage-1)], 0, PeriodUsage{Start: start})
		i = 0
	}
	out[i].Bytes = max(0, out[i].Bytes+n)
	return out
}
