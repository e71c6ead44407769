package syncs

import (
	"cmp"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/schedule"
)

// This file handles a wall clock that jumps, or that differs from the previous owner's.

// skipSleep keeps time asleep from counting as an outage or as silence; see package clock. The result need not be
// saved, because it follows from the record again. This keeps read-only commands from writing.
func (m *machine) skipSleep() {
	changed := m.Updated
	skip := func(since *time.Time, due time.Time) {
		if missed := m.Gaps.Missed(changed, due, m.Now); missed != 0 && !since.IsZero() {
			*since = since.Add(missed)
			m.Updated = m.Now.UTC()
		}
	}
	skip(&m.Outage.Since, changed.Add(errcode.LaterPause))
	// Only a missed scheduled run shows that the machine was off. The time between two commands does count as silence.
	if !m.Silent(changed) {
		skip(&m.Expectation.Since, cmp.Or(m.scheduled(), m.Now))
	}
}

func (m *machine) onClockJumped(ev ClockJumped) {
	m.alarm = time.Time{}
	m.NextRun = m.NextRun.Round(0) // an interval is measured on the calendar
	if errcode.EndsOnWaking(m.nextAttempt, m.Now, ev.NewNetwork) {
		m.nextAttempt = time.Time{}
		m.Outage.SlowedUntil = time.Time{}
	}
}

// adjustScheduleToClock recomputes the next run time if it was set by a clock that was ahead. Otherwise the sync would be
// delayed by the difference. As a side effect, a cron schedule may fire twice. See TestSlowerClockDoesNotDelayTheSchedule.
func (m *machine) adjustScheduleToClock(changed time.Time) {
	if !changed.After(m.Now.Add(plan.ClockMargin)) {
		return
	}
	next := schedule.Next(m.Spec.Every, m.Spec.Cron, m.Now, m.Now)
	if next.Before(m.NextRun) {
		m.NextRun = next
		m.persist()
	}
}
