package group

import (
	"time"

	"godwit/transfer/clock"
	"godwit/transfer/errcode"
	"godwit/transfer/link"
)

// checkTimetable rejects schedules with rates, because a group's schedule only specifies when members run.
func checkTimetable(text string) *errcode.Error {
	if text == "" {
		return nil
	}
	table, err := link.ParseTimetable(text)
	switch {
	case err != nil:
		return errcode.Invalid(errcode.Enum, "timetable", "%s", err)
	case !table.HasNoRates():
		return errcode.Invalid(errcode.Enum, "timetable", "group schedules cannot set rates; use off to allow transfers and 0 to block them")
	}
	return nil
}

// timetable returns the parsed timetable of a normalized spec.
func (s Spec) timetable() link.Timetable {
	if s.Timetable == "" {
		return link.Timetable{}
	}
	table, err := link.ParseTimetable(s.Timetable)
	if err != nil {
		return link.Timetable{} // written by a later version
	}
	return table
}

// isOpen reports whether members may run now.
func (s Spec) isOpen(now time.Time) bool { return s.timetable().At(now).Down > 0 }

// NextPlan returns the time at which Plan must next be called if no other event occurs, or the zero time if there is
// none.
func NextPlan(s State, m *Members, now time.Time) time.Time {
	return clock.Earliest(m.NextDelay(now), s.Spec.timetable().Next(now))
}
