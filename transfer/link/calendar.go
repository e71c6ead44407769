package link

import "time"

// clockTime returns the first time at which clocks in a location show the given minute of the given
// day. If daylight saving time skips that minute, it returns the time of the change.
func clockTime(place *time.Location, year int, month time.Month, day, minute int) time.Time {
	const aDay = 24 * time.Hour
	shown := time.Date(year, month, day, 0, minute, 0, 0, time.UTC)
	before := offset(place, shown.Add(-aDay))
	after := offset(place, shown.Add(aDay))
	first := shown.Add(-before).In(place)
	second := shown.Add(-after).In(place)
	switch {
	case offset(place, first) == before:
		return first
	case offset(place, second) == after:
		return second
	}
	change, _ := first.ZoneBounds()
	return change
}

// offset returns the location's offset from UTC.
func offset(place *time.Location, t time.Time) time.Duration {
	_, seconds := t.In(place).Zone()
	return time.Duration(seconds) * time.Second
}

func daysIn(year int, month time.Month) int {
	return time.Date(year, month+1, 0, 0, 0, 0, 0, time.UTC).Day()
}
