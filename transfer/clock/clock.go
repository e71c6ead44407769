// Package clock accounts for a wall clock that jumps, because it is set or because the machine sleeps.
//
// Records hold wall clock times, and some of them begin a duration that must count only time awake, such as the
// length of an outage. A process keeps the [Gaps] during which it was not running. Before a state machine handles an
// event, it moves such times forward by what it has missed since it last changed its state. This needs no process to
// have seen a jump: the time before a process started is a gap too.
package clock

import (
	"slices"
	"time"
)

// Jumped is the message that tells actors to check their dates again. Their timers notice neither sleep nor a step.
type Jumped struct {
	// NewNetwork is set if the machine joined another network, which is reason enough to send the message.
	NewNetwork bool
}

// Gap is a range of wall clock time during which a process did not run. From is zero for the time before its start.
type Gap struct{ From, To time.Time }

// Gaps holds the gaps of one process. It is immutable, and its times have no monotonic reading.
type Gaps []Gap

// After returns the gaps after the wall clock jumped from one time to another.
func (g Gaps) After(from, to time.Time) Gaps {
	if to.After(from) {
		return append(slices.Clip(g), Gap{from, to})
	}
	// The clock will show the times after to again, now with the process running. The rest of a gap remains, because a
	// clock that drifted during sleep is often set back a little just after waking.
	kept := slices.DeleteFunc(slices.Clone(g), func(gap Gap) bool { return !gap.From.Before(to) })
	for i := range kept {
		if kept[i].To.After(to) {
			kept[i].To = to
		}
	}
	return kept
}

// Missed returns how much of the time since a job last changed was not spent awake. It is negative if the clock was set
// back to before the change.
//
// due is when the job would have changed next. An earlier process may have run until then, so a restart alone misses
// nothing.
func (g Gaps) Missed(changed, due, now time.Time) time.Duration {
	missed := min(now.Round(0).Sub(changed), 0)
	for _, gap := range g {
		if gap.From.IsZero() {
			gap.From = due
		}
		missed += max(min(gap.To.Sub(gap.From), gap.To.Sub(changed)), 0)
	}
	return missed
}

// maxAge is far longer than any job lives, and far shorter than the time since the dates at which clocks start, such
// as 1970 or 2000.
const maxAge = 10 * 365 * 24 * time.Hour

// WasUnset reports whether a job's time was plainly recorded before the clock was set.
func WasUnset(recorded, now time.Time) bool {
	return !recorded.IsZero() && now.Round(0).Sub(recorded) > maxAge
}

// Earliest returns the earliest of the times. The zero time means never.
func Earliest(times ...time.Time) (first time.Time) {
	for _, t := range times {
		if !t.IsZero() && (first.IsZero() || t.Before(first)) {
			first = t
		}
	}
	return first
}

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}
