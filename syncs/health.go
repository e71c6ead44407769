package syncs

import (
	"cmp"
	"slices"
	"time"

	"godwit/transfer/schedule"
)

// A run is late when it takes more than twice as long as the longest of the kept runs that have
// succeeded, but it always gets minTimeout. Without such a run it gets firstTimeout. Neither of
// these two extends beyond the next scheduled run.
const (
	minTimeout   = time.Hour
	firstTimeout = 24 * time.Hour
)

// Health is what monitoring knows about a sync. It follows from the record alone, so every owner
// reports the same. Dry runs do not count.
type Health struct {
	// Lasting means that the sync copies files, and has a name chosen by a user, a schedule or --expect-every.
	// Only such a sync is monitored by name. The number of other syncs has no bound, because each pair of
	// folders gets one.
	Lasting bool
	Paused  bool
	// LastSuccess is zero if no run has succeeded, and LastStatus is "" if none has ended.
	LastSuccess time.Time
	LastStatus  Status
	// Deadline is when the run in progress, or else the next scheduled run, should have ended.
	// Overdue is the time of the second scheduled run after the last success. Zero means never.
	Deadline, Overdue time.Time
	// LastArrival is that of the [State], and SilentFrom is [State.SilentFrom].
	LastArrival, SilentFrom time.Time
	// TroubledFrom is when the sync needs attention although no user holds it back. Zero means never.
	TroubledFrom time.Time
}

// health returns nil for a sync that does not exist for its users. Schedules are in the given zone.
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

// troubledFrom returns the earliest of some times at which the sync needs attention, if its record stays as it is.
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

// Overdue reports whether two scheduled runs were due since the last success. The schedule is in the
// zone of now. A paused sync is never overdue.
func (s *State) Overdue(now time.Time) bool {
	return !s.Paused && !s.NextRun.IsZero() && now.After(s.overdueTime(now.Location()))
}

func (s *State) overdueTime(zone *time.Location) time.Time {
	return s.runAfter(s.runAfter(cmp.Or(s.LastSuccess, s.Created), zone), zone)
}

// runAfter returns the first scheduled time after a run that starts at a time; zero without a schedule.
func (s *State) runAfter(started time.Time, zone *time.Location) time.Time {
	return schedule.Next(s.Spec.Every, s.Spec.Cron, started, started.In(zone))
}

// due returns when the first run without a result has started or is to start; zero if none is expected.
func (s *Sync) due(zone *time.Location) time.Time {
	last := s.Last()
	switch {
	case s.waits():
		return time.Time{}
	case s.Active() != nil, s.Work.Announce:
		return cmp.Or(last.Approved, last.Started)
	case s.Queued && last != nil:
		// NextRun advances even if the queued run never starts, so a deadline based on it would never pass.
		return s.runAfter(last.Started, zone)
	case s.Queued:
		return s.Created
	}
	return s.scheduled()
}

// runTimeout returns how long a run that is due at a time may take.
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
