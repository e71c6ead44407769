package syncs

import (
	"cmp"
	"slices"
	"time"

	"godwit/transfer/schedule"
)

// A run is late if it takes more than twice as long as the longest successful run in the history. This timeout is at
// least minTimeout or, if no run has succeeded, firstTimeout. Both minimums are capped at the time until the next
// scheduled run.
const (
	minTimeout   = time.Hour
	firstTimeout = 24 * time.Hour
)

// Health is the monitoring data for a sync. It is derived only from the stored record, so every node reports the same
// values. Dry runs are ignored.
type Health struct {
	// Lasting is true if the sync copies files and has a user-chosen name, a schedule or --expect-every. Only such
	// syncs are monitored individually, because there can be any number of the others: one for each pair of folders
	// ever copied.
	Lasting bool
	Paused  bool
	// LastSuccess is zero if no run has succeeded, and LastStatus is "" if none has finished.
	LastSuccess time.Time
	LastStatus  Status
	// Deadline is the time by which the active run should finish or, if there is none, the next scheduled run. Overdue
	// is when the second scheduled run after the last success is due. A zero time means never.
	Deadline, Overdue time.Time
	// LastArrival and SilentFrom are copied from the [State]; see [State.SilentFrom].
	LastArrival, SilentFrom time.Time
	// TroubledFrom is the time at which the sync starts to need attention for a reason other than being stopped by a
	// user. Zero means never.
	TroubledFrom time.Time
}

// health returns the sync's health, or nil if the sync is not visible to users. Schedules are evaluated in the given
// time zone.
func (s *Sync) health(zone *time.Location) *Health {
	if !s.Exists() || s.Draft || s.Work.Removing {
		return nil
	}
	h := &Health{
		Lasting:     !s.Spec.DryRun && (!s.Spec.OneOff() || s.Spec.ExpectEvery != 0),
		Paused:      s.Paused,
		LastSuccess: s.LastSuccess,
		LastArrival: s.LastArrival,
		SilentFrom:  s.SilentFrom(),
	}
	for _, run := range s.Shown().Runs {
		if run.Status.Ended() && !run.DryRun && !run.isRelisted() {
			h.LastStatus = run.Status
			break
		}
	}
	if due := s.due(zone); !due.IsZero() {
		h.Deadline = due.Add(s.runTimeout(due, zone))
	}
	if !s.scheduled().IsZero() {
		h.Overdue = s.overdueTime(zone)
	}
	h.TroubledFrom = s.troubledFrom(zone, s.Created, h.SilentFrom, h.Overdue.Add(time.Second))
	return h
}

// troubledFrom returns the earliest of the given times at which the sync would need attention, assuming that its record
// does not change.
func (s *Sync) troubledFrom(zone *time.Location, times ...time.Time) time.Time {
	shown := s.Shown()
	slices.SortFunc(times, time.Time.Compare)
	for _, at := range times {
		if cause := shown.Attention(shown.Current(), at.In(zone)); !at.Before(s.Created) && cause != nil && !cause.Code.IsHeldBack() {
			return at
		}
	}
	return time.Time{}
}

// Overdue reports whether two scheduled runs have been due since the last success. The schedule is evaluated in now's
// time zone. A paused sync is never overdue.
func (s *State) Overdue(now time.Time) bool {
	return !s.Paused && !s.NextRun.IsZero() && now.After(s.overdueTime(now.Location()))
}

func (s *State) overdueTime(zone *time.Location) time.Time {
	return s.runAfter(s.runAfter(cmp.Or(s.LastSuccess, s.Created), zone), zone)
}

// runAfter returns the first scheduled time after a run that starts at the given time, or zero if there is no schedule.
func (s *State) runAfter(started time.Time, zone *time.Location) time.Time {
	return schedule.Next(s.Spec.Every, s.Spec.Cron, started, started.In(zone))
}

// due returns the actual or planned start time of the first run that has no result yet, or zero if no run is expected.
func (s *Sync) due(zone *time.Location) time.Time {
	last := s.Last()
	switch {
	case s.waits():
		return time.Time{}
	case s.Active() != nil, s.Work.Announce:
		return cmp.Or(last.Approved, last.Started)
	case s.Queued && last != nil:
		// Do not use NextRun, which keeps advancing even if the queued run never starts, so the deadline would never
		// pass.
		return s.runAfter(last.Started, zone)
	case s.Queued:
		return s.Created
	}
	return s.scheduled()
}

// runTimeout returns the timeout for a run that is due at the given time.
func (s *Sync) runTimeout(due time.Time, zone *time.Location) time.Duration {
	least := firstTimeout
	var longest time.Duration
	for i, run := range s.Runs {
		maybeDelayed := i > 0 && s.Runs[i-1].Earlier.Number == run.Number
		if run.Status == StatusSucceeded && !run.DryRun && !maybeDelayed {
			least = minTimeout
			longest = max(longest, run.Finished.Sub(run.Started))
		}
	}
	if next := s.runAfter(due, zone); !next.IsZero() {
		least = min(least, next.Sub(due))
	}
	return max(least, 2*longest)
}
